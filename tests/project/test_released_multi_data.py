"""Multi-Paxos data that users stored with a release still opens: disks, runs, scenarios and links.

These tests pin contents and outcomes. Unlike those of single-decree Paxos, they allow a simulated
run to take another course. ``test_released_data.py`` also lists and serves the stored runs.
"""

import asyncio
import json
import shutil
from contextlib import ExitStack
from functools import cache, partial
from hashlib import sha256
from itertools import chain

import pytest

from node.state.formatting import read_directory
from orchestrator.course.assets.stories import story_files
from paxos.check import check_and_replay_path
from paxos.events import encode
from paxos.events.multi.slots import parse_slot
from paxos.multi.copy_detection.checksummed import decode_line
from paxos.multi.copy_detection.refusals import Refusal
from paxos.storage import StorageError
from tests.released import library, library_members, library_nodes
from tests.released.lab_home import install_runs, lab, live_cluster
from tests.released.played import as_released, events_of, play_scenario, recorded
from tests.released.played_multi import recipe_outcome, replies, scenario_outcome, served_store
from tests.released.recording import export_name
from tests.released.records import (
    for_records,
    is_latest,
    kept,
    oldest_and_latest,
    oldest_of_each_format,
    version_of,
)
from tests.support.multi.etcdctl import etcdctl, need_etcd
from tests.support.multi.nodes import get, multi_cluster, put, state, verdict_of
from tests.support.multi.real_nodes.keys import create_key_file
from tests.support.web.nodejs import ask_node

for_multi = partial(for_records, subfolders=("multi",))
for_disk_formats = partial(for_multi, short_list=oldest_of_each_format)
"""For tests that start nodes. The contents of every release's disks are compared without a node."""
COMPLETE_LIVE_RUNS = (
    "live-new",
    "live-leases",
    "live-revisions",
    "live-voters",
    "live-outside-docker",
)


@pytest.fixture
def runs(release, tmp_path_factory):
    """Return the folder of each stored run, by its recorded name."""
    logs = tmp_path_factory.mktemp("logs")
    return {name: logs / run for name, run in install_runs(release, logs).items()}


@cache
def played_recipes(release):
    """Return the events and the outcome of the recipe in each stored link, by name."""
    links = recorded(release, "links").items()
    return {name: recipe_outcome(link["recipe"]) for name, link in links if "recipe" in link}


# --- disks ---------------------------------------------------------------------------------


def unpack_disks(release, name, root):
    """Unpack the state directories of a stored cluster, and return their root."""
    shutil.unpack_archive(release / "disks" / f"{name}.zip", root)
    return root


def written_tag(release, tag, *, has_machine=False):
    """Return a tag as a release wrote it.

    Since 0.9.0, the chosen mark's tag replaces a vote's. In 2.0.0 and 3.0.0, a machine's mark
    has a checksum, which needs format 10.
    """
    if not tag.startswith(b'"acceptor_v') or version_of(release) < (0, 9):
        return tag
    has_checksum = has_machine and (2, 0) <= version_of(release) < (3, 1)
    return b'"acceptor_v10"' if has_checksum else b'"acceptor_v8"'


@for_multi("disks")
def test_state_directories_open_with_the_same_contents(release, tmp_path):
    for archive in (release / "disks").iterdir():
        unpack_disks(release, archive.stem, tmp_path / archive.stem)
    for name, then in kept(release, "disks").items():
        assert as_released(then, read_directory(tmp_path / name)) == then, name


@for_multi("disks/new.zip", "disks/checkpoint.zip", "disks/replaced.zip")
def test_state_directories_include_a_checkpoint_and_a_replaced_disk(release):
    disks = recorded(release, "disks")
    assert disks["new/n1"]["checkpoint"] is None
    assert disks["checkpoint/n1"]["checkpoint"]["store"]["entries"]
    assert disks["replaced/n1"]["checkpoint"]
    assert disks["replaced/n1"]["recovered"]["accepted"]
    assert disks["replaced/n3"]["disk"] != "original"


@for_disk_formats("disks/{name}.zip", name=["new", "checkpoint", "replaced"])
def test_nodes_serve_the_stored_keys_and_commit_a_write(release, name, tmp_path):
    """Without n2, every request needs the vote of n3, which may have a replacement disk."""
    then, disk = recorded(release, "stores")[name], recorded(release, "disks")[f"{name}/n3"]
    with multi_cluster(tmp_path, PAXOS_CLUSTER=disk["cluster"]) as made:
        for node in made.nodes.values():
            shutil.rmtree(node.state_dir)
        unpack_disks(release, name, tmp_path)
        made.start("n1", "n3")
        for entry in then["entries"]:
            assert get(made["n3"], entry["key"]) == entry["value"]
        replica = state(made["n3"])
        assert (replica.key_count, replica.disk) == (
            len(then["entries"]),
            then["voting_disks"]["n3"],
        )
        last_revision = max(entry["modified"] for entry in then["entries"])
        assert put(made["n1"], "fruit", "quince") == last_revision + 1
        made.start("n2")
        assert get(made["n2"], "fruit") == "quince"
        assert verdict_of(made).violations == ()


@for_disk_formats("disks/replaced.zip")
def test_up_continues_from_a_cluster_with_a_replaced_disk(release, tmp_path):
    then = recorded(release, "stores")["replaced"]
    unpack_disks(release, "replaced", tmp_path / "state" / "local" / "3-multi")
    # A run on kept disks may end with an unknown verdict, which has exit code 3.
    with live_cluster(tmp_path, "--protocol", "multi", down_exit_codes=(0, 3)):
        # No node knows which of the slots after its checkpoint are chosen until it has a leader.
        lab(tmp_path, "get", "fruit")
        now = json.loads(lab(tmp_path, "state", "--json"))
    assert (now["voting_disks"], now["non_voting"]) == (then["voting_disks"], [])
    assert as_released(then["entries"], now["store"]["entries"]) == then["entries"]


@for_disk_formats("disks/voters.zip", "disks/voters-kept.zip")
@pytest.mark.parametrize(
    ("name", "spares", "keys"),
    [
        ("voters", ["n2"], {"fruit": "apple"}),
        ("voters-kept", ["n1", "n2"], {"fruit": "pear", "herb": "basil"}),
    ],
    ids=["two-voters", "one-voter"],
)
def test_up_continues_with_the_stored_voters(release, name, spares, keys, tmp_path):
    """The voters serve requests while the spares are down, and can then add the spares."""
    then = recorded(release, "stores")[name]["entries"]
    unpack_disks(release, name, tmp_path / "state" / "local" / "3-multi")
    with live_cluster(tmp_path, "--protocol", "multi"):
        lab(tmp_path, "stop", *spares)
        lab(tmp_path, "get", "fruit", "--at", "n3")
        now = json.loads(lab(tmp_path, "state", "--json"))
        lab(tmp_path, "start", *spares)
        lab(tmp_path, "add", *spares)
        assert json.loads(lab(tmp_path, "state", "--json"))["spares"] == []
    entries = now["store"]["entries"]
    assert now["spares"] == spares
    assert as_released(then, entries) == then
    values = {entry["key"]: entry["value"] for entry in entries}
    assert values == {"nut": "pecan", "berry": "currant", **keys}


@for_disk_formats("disks/vote-for-change.zip")
def test_stored_votes_for_new_voters_take_effect(release, tmp_path):
    """n2 and n3 have accepted the removal of n3, but no node has applied it."""
    disk = recorded(release, "disks")["vote-for-change/n2"]
    assert disk["checkpoint"] is None
    with multi_cluster(tmp_path, PAXOS_CLUSTER=disk["cluster"]) as made:
        for node in made.nodes.values():
            shutil.rmtree(node.state_dir)
        unpack_disks(release, "vote-for-change", tmp_path)
        made.start("n1", "n2")
        put(made["n1"], "fruit", "quince")
        assert made["n1"].wait_for("epoch_started")["voters"] == ["n1", "n2"]


@for_disk_formats("disks/{name}.zip", name=["leases", "leases-checkpoint"])
def test_nodes_serve_stored_leases_and_binary_keys(release, name, tmp_path):
    tag = b'"acceptor_v4"' if name == "leases" else b'"version":4'
    assert_nodes_serve_keys_and_leases(release, name, tag, tmp_path)


@for_disk_formats("disks/{name}.zip", name=["revisions", "revisions-checkpoint"])
def test_nodes_serve_disks_of_format_5(release, name, tmp_path):
    tag = b'"acceptor_v5"' if name == "revisions" else b'"version":5'
    assert_nodes_serve_keys_and_leases(release, name, tag, tmp_path)


def assert_nodes_serve_keys_and_leases(release, name, tag, tmp_path):
    need_etcd()
    then = recorded(release, "served")[name]
    disks = unpack_disks(release, name, tmp_path / "state" / "local" / "3-multi")
    assert any(
        written_tag(release, tag) in segment.read_bytes() for segment in disks.glob("n1/segment-*")
    )
    with live_cluster(tmp_path, "--protocol", "multi", down_exit_codes=(0, 3)) as port:
        assert served_store(port) == then
        for lease in then["leases"]:
            etcdctl(port, "lease", "revoke", lease)
        left = served_store(port)["keys"]
    assert left == [entry for entry in then["keys"] if "lease" not in entry] != then["keys"]


@for_disk_formats("disks/library-{name}.zip", name=["votes", "checkpoint"])
@pytest.mark.parametrize("storage", ["records", "directories"])
@pytest.mark.parametrize("nodes", [(1, 2), (3, 1)], ids=["n1-n2", "n3-n1"])
def test_library_replicas_serve_the_stored_keys_and_keep_a_new_write(
    release, name, storage, nodes, tmp_path
):
    """Only two replicas run, so every request needs both. The second start reads mixed records."""
    store = recorded(release, "library")[name]["store"]
    assert store["fruit"] == "pear"
    checkpoint = recorded(release, "disks")[f"library-{name}/n1"]["recovered"]["slot"]
    assert bool(checkpoint) == (name == "checkpoint")
    records = library.read_records(release, name, nodes)
    unpack_disks(release, f"library-{name}", tmp_path)
    for node in nodes:
        with ExitStack() as stack:
            if storage == "records":
                cluster = library.on_records(records)
            else:
                cluster = library.on_disks(stack, tmp_path, nodes)
            assert {key: cluster.request(node, "get", key) for key in store} == store
            cluster.request(node, "put", "fruit", "quince")
            store["fruit"] = "quince"


@for_disk_formats("disks/library-{name}.zip", name=["machine-votes", "machine-checkpoint"])
@pytest.mark.parametrize("storage", ["records", "directories"])
def test_machines_continue_from_their_disks(release, name, storage, tmp_path):
    """One session of these disks has a result that was too large to keep."""
    data, nodes = b"".join(chain(*library.MACHINE_STARTS)), (3, 1)
    records = library.read_records(release, name, nodes)
    unpack_disks(release, f"library-{name}", tmp_path)
    # Since 0.8.0, every new directory has an ID, which needs format 7.
    tag = b'"version":7' if version_of(release) >= (0, 8) else b'"version":6'
    assert tag in b"".join(path.read_bytes() for path in tmp_path.glob("n1/segment-*"))
    for node in nodes:
        with ExitStack() as stack:
            if storage == "records":
                cluster = library.on_records(records, machine=library.Journal)
            else:
                cluster = library.on_disks(stack, tmp_path, nodes, machine=library.Journal)
            assert cluster.reply(node, "submit", b"").result == sha256(data).hexdigest().encode()
            assert cluster.reply(node, "submit", b"quince").result == b"quince"
            data += b"quince"


def assert_library_nodes_continue(release, kind, root, **settings):
    """Start n3 and n1, read all recorded writes, and write once more."""
    limit = {"timeout_ms": library_nodes.TIMEOUT_MS}

    async def check_store(node):
        for key, value in recorded(release, "library")["votes"]["store"].items():
            assert (await node.get(key, **limit)).value == value
        assert (await node.cas("fruit", "pear", "quince", **limit)).status == "ok"

    async def check_machine(node):
        assert (await node.submit(b"quince", **limit)).result == b"quince"
        data = b"".join(chain(*library.MACHINE_STARTS)) + b"quince"
        assert (await node.submit(b"", **limit)).result == sha256(data).hexdigest().encode()

    async def main():
        has_machine = kind == "machine"
        async with library_nodes.running(
            root, (3, 1), has_machine=has_machine, **settings
        ) as nodes:
            await (check_machine if has_machine else check_store)(nodes[1])

    asyncio.run(main())


@for_disk_formats(
    "disks/node-{kind}-{name}.zip", kind=["store", "machine"], name=["votes", "checkpoint"]
)
def test_library_nodes_continue_from_their_directories(release, kind, name, tmp_path):
    unpack_disks(release, f"node-{kind}-{name}", tmp_path)
    assert_library_nodes_continue(release, kind, tmp_path)


@for_disk_formats("disks/node-store-key.zip", "disks/node-machine-key.zip")
@pytest.mark.parametrize("kind", ["store", "machine"])
def test_library_nodes_that_ran_with_a_key_continue_with_a_new_key(release, kind, tmp_path):
    """The directories do not depend on the key, so the record has none."""
    root = unpack_disks(release, f"node-{kind}-key", tmp_path / "disks")
    assert_library_nodes_continue(release, kind, root, key_file=create_key_file(tmp_path))


@for_multi("backups")
@pytest.mark.parametrize("kind", ["store", "machine"])
def test_new_cluster_has_the_writes_of_a_stored_backup(release, kind, tmp_path):
    backup = release / "backups" / f"{kind}.backup"
    assert_library_nodes_continue(
        release, kind, tmp_path, cluster="new", create=True, backup=backup
    )


@for_disk_formats("disks/node-store-restored.zip", "disks/node-machine-restored.zip")
@pytest.mark.parametrize("kind", ["store", "machine"])
def test_cluster_that_started_from_a_backup_continues(release, kind, tmp_path):
    name = f"node-{kind}-restored"
    assert recorded(release, "disks")[f"{name}/n1"]["checkpoint"]["store"]["origin"]
    unpack_disks(release, name, tmp_path)
    assert_library_nodes_continue(release, kind, tmp_path, cluster=library_nodes.RESTORED_CLUSTER)


@for_disk_formats("disks/node-rejoined.zip")
def test_library_nodes_continue_from_packs_and_an_admitted_disk(release, tmp_path):
    """Without n2, a request needs the vote of n3's admitted disk."""
    unpack_disks(release, "node-rejoined", tmp_path)
    assert recorded(release, "disks")["node-rejoined/n3"]["disk"] != "original"
    stored = b"".join(path.read_bytes() for path in tmp_path.glob("n3/segment-*"))
    for tag in (b'"version":7', b'"acceptor_v7"', b"/pack/"):
        assert written_tag(release, tag, has_machine=True) in stored
    digest = sha256(b"".join(2 * library_nodes.PACKED)).hexdigest().encode()

    async def main():
        async with library_nodes.running(tmp_path, (3, 1), has_machine=True) as nodes:
            for node in nodes.values():
                reply = await node.submit(b"", timeout_ms=library_nodes.TIMEOUT_MS)
                assert (reply.result, node.votes) == (digest, True)

    asyncio.run(main())


@for_disk_formats("disks/node-caught-up.zip")
def test_library_nodes_continue_from_a_chosen_mark_with_learned_values(release, tmp_path):
    unpack_disks(release, "node-caught-up", tmp_path)
    stored = b"".join(path.read_bytes() for path in tmp_path.glob("n3/segment-*"))
    for tag in (b'"acceptor_v8"', b'"learned":[{"slot"'):
        assert written_tag(release, tag, has_machine=True) in stored
    commands = b"".join(map(b"".join, library_nodes.CATCH_UP_STARTS.values()))

    async def main():
        async with library_nodes.running(tmp_path, (3, 2), has_machine=True) as nodes:
            for node in nodes.values():
                reply = await node.submit(b"", timeout_ms=library_nodes.TIMEOUT_MS)
                assert reply.result == sha256(commands).hexdigest().encode()

    asyncio.run(main())


@for_disk_formats("disks/node-refused.zip")
def test_refused_library_node_stays_refused_while_its_peers_are_down(release, tmp_path):
    unpack_disks(release, "node-refused", tmp_path)
    stored = decode_line((tmp_path / "n1" / "refusals").read_bytes())
    reason = Refusal.from_json(stored["refusals"]["3"]).reason

    async def main():
        async with library_nodes.running(tmp_path, (1,), has_machine=True) as nodes:
            assert not nodes[1].votes
            await asyncio.wait_for(nodes[1].serve_forever(), library_nodes.TIMEOUT_MS / 1000)

    with pytest.raises(StorageError) as refusal:
        asyncio.run(main())
    assert reason in str(refusal.value)


def run_changed_cluster(release, name, root, scenario):
    """Run a coroutine function on a stored cluster whose members have changed, or are changing."""
    unpack_disks(release, name, root)
    # Since 2.0.0, a vote for a change needs no checkpoint.
    is_vote = name.startswith("members-vote-") and version_of(release) >= (2, 0)
    tag = b'"acceptor_v10"' if is_vote else b'"version":9'
    assert all(tag in library_members.stored_bytes(path) for path in root.iterdir())

    async def main():
        async with library_members.open_cluster(root, recorded(release, "members")[name]) as made:
            await scenario(made)

    asyncio.run(main())


def addresses_of(*numbers):
    return {number: library_members.ADDRESSES[number] for number in numbers}


@for_disk_formats("disks/{name}.zip", name=["members-store", "members-machine"])
def test_changed_cluster_keeps_its_data_and_members(release, name, tmp_path):
    """Only one founder runs, so each request needs the added n4, and n5's replacement disk."""

    async def scenario(cluster):
        for word in ("quince", "fig"):
            await cluster.start(2, 4, 5)
            await cluster.write(word, at=4)
            for number, node in cluster.nodes.items():
                await cluster.assert_has_all_words(at=number)
                assert node.members == addresses_of(2, 3, 4, 5, 6)
                assert (node.voters, node.votes) == ([2, 3, 4, 5], True)
            await cluster.stop(2, 4, 5)

    run_changed_cluster(release, name, tmp_path, scenario)


@for_disk_formats("disks/{name}.zip", name=["members-store", "members-machine"])
def test_stored_ticket_takes_up_an_open_invitation(release, name, tmp_path):
    async def scenario(cluster):
        stored_tickets = dict(cluster.tickets)
        await cluster.start(3, 4, 5, 6)
        await cluster.write("quince", at=6)
        await cluster.assert_has_all_words(at=6)
        assert (cluster.nodes[6].voters, cluster.nodes[6].votes) == ([2, 3, 4, 5, 6], True)
        await cluster.invite(6, at=3)
        assert cluster.tickets == stored_tickets

    run_changed_cluster(release, name, tmp_path, scenario)


@for_disk_formats("disks/{name}.zip", name=["members-store", "members-machine"])
def test_removed_nodes_stay_removed(release, name, tmp_path):
    """n1 was a founder, and n7 was only invited."""

    async def scenario(cluster):
        await cluster.start(1)
        assert (cluster.nodes[1].votes, cluster.nodes[1].voters) == (False, [2, 3, 4, 5])
        await cluster.start(2, 3, 4)
        for number, address in addresses_of(1, 7).items():
            reply = await cluster.nodes[2].add(number, address, timeout_ms=library_nodes.TIMEOUT_MS)
            assert (reply.status, "removed" in reply.reason) == ("failed", True)

    run_changed_cluster(release, name, tmp_path, scenario)


@for_disk_formats("disks/members-vote-invite.zip", "disks/members-vote-retire.zip")
@pytest.mark.parametrize(
    ("command", "members", "voters"),
    [("invite", (1, 2, 3, 4), [1, 2, 3]), ("retire", (1, 2), [1, 2])],
    ids=["invite", "retire"],
)
def test_stored_votes_for_a_change_take_effect(release, command, members, voters, tmp_path):
    """A majority has accepted the change, so it is chosen, but no node has applied it."""
    name = f"members-vote-{command}"
    for node in ("n1", "n2"):
        checkpoint = recorded(release, "disks")[f"{name}/{node}"]["checkpoint"]
        assert checkpoint is None or "addresses" not in checkpoint["store"]

    async def scenario(cluster):
        await cluster.start(1, 2)
        await cluster.write("quince", at=2)
        await cluster.assert_has_all_words(at=2)
        node = cluster.nodes[2]
        assert (node.members, node.voters) == (addresses_of(*members), voters)

    run_changed_cluster(release, name, tmp_path, scenario)


# --- runs ----------------------------------------------------------------------------------


def violated_rules(verdict):
    return {violation["rule"] for violation in verdict["violations"]}


def assert_same_findings(then, now, name):
    """Assert that the checker reads as many events, and finds the same values and violations."""
    assert now["lines"] == then["lines"], name
    assert now["rules"].keys() >= then["rules"].keys(), name
    for slot, chosen in then["chosen"].items():
        if chosen is not None:
            assert now["chosen"][slot]["value"] == chosen["value"], (name, slot)
    assert violated_rules(now) >= violated_rules(then), name


@for_multi("runs")
def test_runs_get_the_same_verdict(release, runs):
    """A log that lacks the start or the end of the history may change from ok to unknown."""
    seen = set()
    for name, folder in runs.items():
        then, now = recorded(folder, "verdict"), check_and_replay_path(folder).as_json()
        assert_same_findings(then, now, name)
        is_complete = name in COMPLETE_LIVE_RUNS or not name.startswith("live-")
        assert now["verdict"] in ({then["verdict"]} if is_complete else {"ok", "unknown"}), name
        seen.add(then["verdict"])
    if is_latest(release):
        assert seen == {"ok", "violated"}


@for_multi("runs/flow-control-local.zip")
def test_runs_include_ping_and_pong(release, tmp_path):
    shutil.unpack_archive(release / "runs" / "flow-control-local.zip", tmp_path)
    events = {event["event"] for event in events_of((tmp_path / "events.jsonl").read_bytes())}
    assert events >= {"multi_ping_sent", "multi_ping_received", "multi_pong_received"}


@for_multi("runs/live-voters.zip", "runs/live-voters-kept.zip")
def test_runs_show_the_same_voters(release, tmp_path):
    """The later runs begin with spares: on kept disks, and in the last part of a long run."""
    names = install_runs(release, tmp_path)
    last_part = max(name for name in names if name.startswith("live-part-"))
    for name, voters in {
        "live-voters": ["n1", "n3"],
        "live-voters-kept": ["n3"],
        last_part: ["n1", "n2"],
    }.items():
        folder = tmp_path / names[name]
        then, now = recorded(folder, "verdict"), check_and_replay_path(folder).as_json()
        assert as_released(then["epochs"], now["epochs"]) == then["epochs"], name
        assert now["epochs"][-1]["voters"] == voters, name


@for_multi("exported")
def test_exported_logs_get_the_same_verdict(release):
    for name, then in kept(release, "exported").items():
        now = check_and_replay_path(release / "exported" / name).as_json()
        assert_same_findings(then, now, name)
        assert now["verdict"] == then["verdict"], name


@for_multi("histories")
@pytest.mark.parametrize(("name", "exit_code"), [("passed", 0), ("failed", 1)])
def test_histories_get_the_same_verdict(release, name, exit_code, tmp_path):
    lab(tmp_path, "check", str(release / "histories" / f"{name}.edn"), exit_codes=(exit_code,))


@for_multi("trials")
def test_failed_store_trial_is_listed_and_checked(release, tmp_path):
    (archive,) = (release / "trials").iterdir()
    shutil.unpack_archive(archive, tmp_path / "logs" / archive.stem)
    (listed,) = json.loads(lab(tmp_path, "runs", "--json"))
    assert (listed["run"], listed["verdict"]) == (archive.stem, "VIOLATED")
    lab(tmp_path, "check", str(tmp_path / "logs" / archive.stem), exit_codes=(1,))


@for_multi("runs", short_list=oldest_and_latest)
def test_web_ui_shows_every_chosen_slot_and_violation(runs):
    for name, folder in runs.items():
        verdict = recorded(folder, "verdict")
        text = (folder / "events.jsonl").read_text(encoding="utf-8")
        request = {"text": text, "verdict": verdict, "run": recorded(folder, "run")}
        assert ask_node("multi/log.mjs", {"ask": "notices", **request}) == [None, None], name
        slots = ask_node("multi/log.mjs", {"ask": "slots", **request}).values()
        chosen = [value for value in verdict["chosen"].values() if value is not None]
        assert sum(bool(slot["chosen"]) for slot in slots) >= len(chosen), name
        shown = {rule for slot in slots for rule, _ in slot["violations"]}
        assert shown == violated_rules(verdict), name


# --- scenarios, recipes and links ------------------------------------------------------------


@for_multi("scenarios")
def test_scenario_files_have_the_same_outcome(release, tmp_path):
    """The files cover every step, and the exports of the sandbox and of live runs."""
    for name, then in kept(release, "scenarios").items():
        assert scenario_outcome(release / "scenarios" / name, tmp_path) == then, name


@for_multi("scenarios/sandbox-requests.yaml", "links.json")
@pytest.mark.parametrize("name", ["requests", "failover", "leader crash", "isolated leader"])
def test_exports_of_the_correct_protocol_run_to_their_end(release, name, tmp_path):
    """An export waits for events by their numbers, so it needs the election of its release."""
    path = release / "scenarios" / export_name(name)
    seed = recorded(release, "links")[name]["recipe"]["seed"]
    events, _ = play_scenario(path, seed, tmp_path)
    assert [event["completed"] for event in events if event["event"] == "run_finished"] == [True]
    assert replies(events) == recorded(release, "recipes")[name]["replies"]


@for_multi("scenarios/sandbox-voters.yaml", "links.json")
@pytest.mark.parametrize("name", ["voters", "manual from there", "after a scenario"])
def test_exports_repeat_their_run_without_options(release, name, tmp_path):
    """The first file has steps, the second has the field ``sandbox``, and the third has both."""
    path = release / "scenarios" / export_name(name)
    (report,) = json.loads(lab(tmp_path, "scenario", str(path), "--json", WORLD=""))
    seed = recorded(release, "links")[name]["recipe"]["seed"]
    assert (report["world"], report["seed"]) == ("sim", seed)
    events = events_of((tmp_path / "logs" / "latest" / "events.jsonl").read_bytes())
    assert replies(events) == recorded(release, "recipes")[name]["replies"] != []


@for_multi("links.json")
def test_recipes_have_the_same_outcome(release):
    now = {name: outcome for name, (_, outcome) in played_recipes(release).items()}
    assert now == recorded(release, "recipes")


def read_links(release):
    """Yield the name of each stored link, its recorded content, and what the web UI reads now."""
    links = recorded(release, "links")
    read = ask_node("../../released/page.mjs", {"links": [link["link"] for link in links.values()]})
    yield from zip(links, links.values(), read["read"], strict=True)


@for_multi("links.json")
def test_links_have_the_same_position_and_recipe(release):
    for name, then, now in read_links(release):
        assert (now["at"], now["slot"]) == (then["at"], then["slot"]), name
        if "recipe" in then:
            assert as_released(then["recipe"], now["recipe"]) == then["recipe"], name


@for_multi("links.json", short_list=oldest_and_latest)
def test_links_open_the_same_slot(release, tmp_path):
    """A link to a stored run also finds its event. In a simulated run the IDs may change."""
    install_runs(release, tmp_path)
    for name, then, now in read_links(release):
        moment = {"at": now["at"], "slot": now["slot"]}
        if "recipe" in then:
            log = b"".join(map(encode, played_recipes(release)[name][0]))
        elif now["story"] is not None:
            log = story_files(now["story"])["events.jsonl"]
        else:
            log = (tmp_path / now["run"] / "events.jsonl").read_bytes()
        located = ask_node(
            "multi/log.mjs", {"ask": "located", "text": log.decode(), "moment": moment}
        )
        # A slot's displayed name has changed since, so compare the slots' numbers.
        assert parse_slot(then["slot"]) is not None
        assert parse_slot(located["slot"]) == parse_slot(then["slot"]), name
        assert located["notice"] is None, name
        if now["run"] is not None:
            assert located["at"] == then["at"]
