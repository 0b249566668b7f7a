"""The files that a failed part of `try --kv` saves: the log of messages, the page and the disks."""

import json
import os
from collections import Counter
from html.parser import HTMLParser

import pytest

from orchestrator.results.latest import store_histories
from orchestrator.trial.kv import diagram, saving
from orchestrator.trial.kv.clients import FIRST_VALUE
from orchestrator.trial.kv.results import StoreReport, StoreResult
from orchestrator.trial.report import Outcome, PartResult, Report
from tests.support.trial.failure_page import save_failure
from tests.support.trial.scripted_store import MARKUP, Script, lost_write


def rows_of(script):
    cluster = script.cluster
    cluster.journal.mark_held(cluster.network.holding)
    return diagram.rows_of(
        cluster.journal.entries, cluster.faults, diagram.focus_on(script.violation())
    )


def type_of(row):
    return json.loads(row.entries[0].line)["body"]["type"]


def log_of(result):
    return [row.split(maxsplit=3) for row in (result.run / "messages.log").read_text().splitlines()]


def tags_of(result):
    parser, tags = HTMLParser(), []
    parser.handle_starttag = lambda tag, attributes: tags.append((tag, dict(attributes)))
    parser.feed(result.page.read_text(encoding="utf-8"))
    return tags


def test_log_has_faults_and_the_fate_of_every_message(tmp_path):
    log = log_of(lost_write().save(tmp_path / "part"))
    fates = {}
    for _, sender, event, text in log:
        if sender != "lab" and event not in {"request", "reply"}:
            fates.setdefault(json.loads(text)["id"], []).append(event)
    assert Counter(map(tuple, fates.values())) == {
        ("delivered",): 25,
        ("held", "delivered"): 1,
        ("held", "still-held"): 1,
        ("lost",): 1,
        ("in-flight",): 1,
    }
    assert [text for _, _, event, text in log if event == "fault"] == [
        "only messages from n0 to n2 are held"
    ]
    assert log == sorted(log, key=lambda row: float(row[0]))


def test_time_of_each_step_finds_its_event_in_the_log(tmp_path):
    result = lost_write().save(tmp_path / "part")
    times, log = [f"{time_s:.4f}" for time_s in result.story_times_s], log_of(result)
    assert [[event for logged, _, event, _ in log if logged == time] for time in times] == [
        ["account", "fault"],
        ["account", "request"],
        ["account", "request"],
    ]
    printed = "\n".join(result.explanation_rows(80))
    assert all(text in printed for text in (*times, "failure.html"))


def test_json_has_the_page_of_the_failed_part_only(tmp_path):
    failed = lost_write().save(tmp_path / "part")
    results = {"a": StoreResult(Outcome.KEPT), "b": failed, "c": PartResult(Outcome.NOT_CHECKED)}
    parts = json.loads(json.dumps(StoreReport("kv", results).as_json()))["parts"]
    assert [part["page"] for part in parts] == [None, str(tmp_path / "part/failure.html"), None]
    assert parts[0].keys() == parts[1].keys() == parts[2].keys()


@pytest.mark.parametrize("outcome", Outcome)
def test_only_a_pass_gets_a_line_about_what_it_does_not_prove(outcome):
    results = {"kv.quiet": StoreResult(outcome)}
    own, plain = (kind("kv", results).ending(80).splitlines() for kind in (StoreReport, Report))
    assert (len(own) - len(plain), own[-1]) == (outcome is Outcome.KEPT, plain[-1])


def test_late_message_is_linked_to_its_sending():
    [row] = [r for r in rows_of(lost_write()) if r.origins]
    assert [(o.kind, o.at_ns) for o in row.origins] == [("held", row.entries[0].sent_ns)]


def test_only_messages_that_contain_the_written_value_are_marked():
    bodies = [
        {"type": "nested", "data": json.dumps({"op": [7, FIRST_VALUE]})},
        {"type": "numbered", "msg_id": FIRST_VALUE},
        {"type": "longer", "time": FIRST_VALUE * 10},
    ]
    marked = [type_of(row) for row in rows_of(lost_write(bodies)) if row.values]
    assert marked == ["write", "accept", "accept", "accept", "nested"]


def test_page_opens_at_the_acknowledgement_of_the_lost_write():
    [row] = [r for r in rows_of(lost_write()) if r.is_opening]
    assert (type_of(row), row.step) == ("write_ok", 2)


def test_page_opens_at_a_stale_read_if_other_nodes_still_have_the_write():
    script = lost_write()
    script.reply(script.request("n1", "read"), type="read_ok", value=FIRST_VALUE)
    [row] = [r for r in rows_of(script) if r.is_opening]
    assert (type_of(row), row.step) == ("error", 3)


def test_repeats_are_folded_but_not_across_a_new_message_to_their_receiver():
    script = lost_write([{"type": "beat"}] * 3 + [{"type": "new"}] + [{"type": "beat"}] * 2)
    counts = [(type_of(x), len(x.entries)) for x in rows_of(script) if x.entries]
    assert counts[:4] == [("accept", 20), ("prepare", 1), ("promise", 1), ("accept", 1)]
    assert counts[-5:-2] == [("beat", 3), ("new", 1), ("beat", 2)]


def test_messages_of_one_type_are_folded_only_if_they_are_the_same():
    bodies = [{"type": "op", "msg_id": index, "op": op} for index, op in enumerate("aab")]
    rows = [row for row in rows_of(lost_write(bodies)) if row.entries and type_of(row) == "op"]
    assert [len(row.entries) for row in rows] == [2, 1]


@pytest.mark.parametrize(
    ("reply", "counts"),
    [
        ({"type": "read_ok", "value": FIRST_VALUE}, [1] * 10),
        ({"type": "error", "code": 11}, [1, 1, 4, 4]),
    ],
)
def test_served_requests_are_not_folded_but_refused_ones_are(reply, counts):
    script = Script()
    script.reply(script.request("n0", "write"), type="write_ok")
    for _ in range(4):
        script.reply(script.request("n0", "read"), **reply)
    entries = script.cluster.journal.entries
    rows = diagram.rows_of(entries, [], diagram.focus_on_start([], entries))
    assert [len(row.entries) for row in rows] == counts


def test_output_of_the_program_adds_no_element_to_the_page(tmp_path):
    deep = json.loads("[" * 500 + "]" * 500)
    odd = [MARKUP, None, 1.5, True, [], [MARKUP, 1], {MARKUP: deep}, "\ud800\x1b", "[" * 9999]
    bodies = [{"type": part, "ballot": part, "slot": part, MARKUP: part} for part in odd] + [{}]
    result = lost_write(bodies).save(tmp_path / "odd", MARKUP.encode() + b"\xff\x00")
    plain = lost_write().save(tmp_path / "plain")
    counts, expected = (Counter(tag for tag, _ in tags_of(saved)) for saved in (result, plain))
    assert (counts.keys(), counts["script"]) == (expected.keys(), 1)
    assert counts["details"] == expected["details"] + len(bodies)


def test_page_is_bounded_and_keeps_every_step(tmp_path):
    bodies = [{"type": "&" * 99, "term": term, "data": "&" * 2000} for term in range(2000)]
    bodies.append({"type": "snapshot", "data": "<" * 3_000_000})
    result = lost_write(bodies).save(tmp_path / "part", b"&" * 1_000_000)
    assert result.page.stat().st_size < 8 << 20
    rows = [attributes for _, attributes in tags_of(result) if "data-kind" in attributes]
    assert Counter(row["data-kind"] == "gap" for row in rows)[False] == diagram.ROW_LIMIT_COUNT
    assert {row["data-step"] for row in rows} == {"0", "1", "2", "3"}


def test_page_of_a_found_mistake_links_only_to_its_rows(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    result = save_failure(["--mistake", "accept-ignores-promise"], tmp_path, protocol="multi-paxos")
    tags = [attributes for _, attributes in tags_of(result)]
    by_id = {tag.get("id"): tag for tag in tags}
    assert {tag["href"][1:] for tag in tags if "href" in tag} <= by_id.keys()
    assert by_id[by_id["start"]["href"][1:]]["data-kind"] == "reply"
    assert sorted(disk.name for disk in (result.run / "disks").iterdir()) == ["n0", "n1", "n2"]


def test_disk_is_cut_at_its_limits_and_links_are_not_followed(tmp_path, monkeypatch):
    monkeypatch.setattr(saving, "DISK_LIMIT_BYTES", 10)
    source, target = tmp_path / "disk", tmp_path / "run/kv.quiet/disks/n0"
    (source / "wal").mkdir(parents=True)
    for name, data in {"log": b"x" * 20, "wal/promise": b"123", "history.edn": b""}.items():
        (source / name).write_bytes(data)
    (source / "link").symlink_to(source / "log")
    os.mkfifo(source / "pipe")
    omissions = saving.copy_disk(source, target)
    assert {x.name: x.read_bytes() for x in target.rglob("*") if x.is_file()} == {
        "log": b"x" * 7,
        "promise": b"123",
        "history.edn.saved": b"",
    }
    assert [omission.partition(":")[0] for omission in omissions] == ["link", "pipe", "log"]
    assert not store_histories(tmp_path / "run")
    monkeypatch.setattr(saving, "DISK_LIMIT_FILE_COUNT", 1)
    assert len(saving.copy_disk(source, tmp_path / "few")) == 1
    assert len(list((tmp_path / "few").iterdir())) == 1
