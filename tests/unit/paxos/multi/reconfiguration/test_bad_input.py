"""Bad input to ``add``, ``remove`` and ``from_ticket`` gets a clear error, and changes nothing."""

import asyncio
import re
from contextlib import asynccontextmanager

import pytest

from orchestrator.admin.records.disks import files_in
from paxos import multi
from paxos.multi.network.addresses import Address
from paxos.multi.ticket import Ticket
from paxos.multi_protocol.messages import Accept
from paxos.storage import ForeignDirectory, NotFormatted
from tests.support.multi.real_nodes.loopback_cluster import BRIEF, PATIENT

TICKET = str(Ticket("shop", 3, 4, Address("10.0.0.4", 9000)))
MALFORMED_ADDRESSES = [
    *("", "10.0.0.4", ":9000", "10.0.0.4:", "10.0.0.4:0", "10.0.0.4:65536", "10.0.0.4:http"),
    *("0.0.0.0:9000", "[::]:9000", "10.0.0.256:9000", "10.0.4:9000", "10.0.0.4:9000:9000"),
    *("http://db4:9000", "db 4:9000", "db..example:9000", "db3:9000,db4:9000", "user@db4:9000"),
    *("dö4:9000", "db\n4:9000", "x" * 64 + ":9000", "db4." * 64 + "x:9000"),
    *("[fe80::1%eth\n0]:9000", "[fe80::1%\udcff]:9000"),
    *(None, 9000, ("10.0.0.4", 9000), b"10.0.0.4:9000"),
]


@asynccontextmanager
async def changing_nothing(cluster):
    """Check that the block sends no change, and that n1 serves afterwards with the same members."""
    await cluster.write(1)
    members, voters = cluster[1].members, cluster[1].voters
    cluster.sent.clear()
    yield
    await cluster.check(1, voters=voters)
    assert cluster[1].members == members
    values = [sent.message.value for sent in cluster.sent if type(sent.message) is Accept]
    assert not any("invite" in value or "retire" in value for value in values)


async def refusal(call):
    reply = await call
    assert (reply.status, reply.value) == ("failed", None)
    return reply.reason


# --- add and remove -----------------------------------------------------------------------


def test_malformed_arguments_raise_an_error_that_names_them(stage):
    async def scenario(cluster):
        await cluster.found()
        node, free = cluster[1], cluster.addresses[4]
        async with changing_nothing(cluster):
            for address in MALFORMED_ADDRESSES:
                with pytest.raises(ValueError, match=f"^address: {re.escape(repr(address)[:20])}"):
                    await node.add(4, address)
            for number in (0, -1, 100, "4", "n4", 4.0, True, None):
                for call in (node.add(number, free), node.remove(number)):
                    with pytest.raises(ValueError, match="from 1 to 99"):
                        await call
            for wrong in (-1, float("nan"), "5", None):
                for call in (node.add(4, free, timeout_ms=wrong), node.remove(3, timeout_ms=wrong)):
                    with pytest.raises(ValueError, match="timeout_ms"):
                        await call

    stage(scenario)


def test_used_number_is_refused(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4)
        await cluster.invite(5)
        await cluster.invite(6)
        await cluster.remove(3, 6, at=1)
        async with changing_nothing(cluster):
            for number in range(1, 7):
                reason = await refusal(cluster[1].add(number, cluster.addresses[9]))
                assert f"the number {number} has been used" in reason
            for number in (2, 3, 6):
                assert "used" in await refusal(cluster[1].add(number, cluster.addresses[number]))

    stage(scenario)


def test_address_of_a_member_is_refused(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.invite(4)
        async with changing_nothing(cluster):
            for owner in (1, 2, 4):
                for address in (cluster.addresses[owner], f" {cluster.addresses[owner]}\n"):
                    assert f"n{owner} has the address" in await refusal(cluster[1].add(5, address))

    stage(scenario)


def test_removal_of_an_unknown_node_is_refused_and_leaves_its_number_free(stage):
    async def scenario(cluster):
        await cluster.found()
        async with changing_nothing(cluster):
            assert "members are n1, n2, n3" in await refusal(cluster[1].remove(4))
        await cluster.join(4)

    stage(scenario)


@pytest.mark.parametrize("has_invited_node", [False, True])
def test_last_voter_is_not_removed(stage, has_invited_node):
    async def scenario(cluster):
        await cluster.found(1)
        if has_invited_node:
            await cluster.invite(2)
        async with changing_nothing(cluster):
            assert "last voter" in await refusal(cluster[1].remove(1))

    stage(scenario)


@pytest.mark.parametrize("fault", ["stopped", "frozen", "without a vote"])
def test_removal_that_would_leave_no_live_majority_is_refused(stage, fault):
    async def scenario(cluster):
        await cluster.found()
        await cluster.invite(4)
        if fault == "stopped":
            await cluster.stop(3)
        elif fault == "frozen":
            cluster.isolate(3)
        else:
            await replace_disk_and_start_the_old_one(cluster, 3)
        async with changing_nothing(cluster):
            for number in (1, 2):
                assert "repair n3" in await refusal(cluster[1].remove(number))
        await cluster.remove(3, at=1)
        await cluster.check(1, 2, voters=[1, 2])

    stage(scenario)


async def replace_disk_and_start_the_old_one(cluster, number):
    await cluster.stop(number)
    await cluster.start(number, path=cluster.root / "replacement", rejoin=True)
    await cluster.until_votes(number)
    await cluster.stop(number)
    await cluster.start(number)
    await cluster.try_write(number)
    assert not cluster[number].votes


def test_change_whose_confirmation_is_refused_says_that_it_may_have_taken_effect(stage):
    async def scenario(cluster):
        async def refuse_later_probes(command, timeout_ms):
            if 4 in node.members:
                return multi.Reply(0, "failed", reason="too many open calls")
            return await request(command, timeout_ms)

        await cluster.found()
        node = cluster[1]
        request, node._request = node._request, refuse_later_probes
        reply = await node.add(4, cluster.addresses[4], **PATIENT)
        assert reply.status == "unknown"
        assert "may have taken effect" in reply.reason

    stage(scenario)


def test_change_without_a_majority_fails_and_does_not_happen_later(stage):
    async def scenario(cluster):
        await cluster.found()
        async with changing_nothing(cluster):
            await cluster.stop(2, 3)
            for call in (cluster[1].add(4, cluster.addresses[4], **BRIEF), cluster[1].remove(3)):
                reason = await refusal(call)
                assert "has no effect" in reason
                assert "not connected to n2" in reason
            await cluster.start(2, 3)

    stage(scenario)


@pytest.mark.parametrize("election_timeout_ms", [100, 2000])
def test_roll_call_lasts_two_election_timeouts(stage, election_timeout_ms):
    async def scenario(cluster):
        cluster.settings = {"election_timeout_ms": election_timeout_ms}
        await cluster.found()
        cluster.isolate(3)
        clock = asyncio.get_running_loop().time
        began_s = clock()
        await refusal(cluster[1].remove(2, **PATIENT))
        assert clock() - began_s == pytest.approx(2 * election_timeout_ms / 1000, rel=0.2)

    stage(scenario)


def test_change_at_a_node_that_does_not_run_raises_and_a_waiting_one_ends(stage):
    async def scenario(cluster):
        await cluster.found()
        cluster.isolate(3)
        node = cluster[2]
        waiting = asyncio.create_task(node.remove(1, **PATIENT))
        answer_to = cluster[1]._replica.roll_call.answer_to
        await cluster.until(lambda: any(answer_to(sent.message) for sent in cluster.sent))
        await cluster.stop(2)
        assert (await waiting).status != "ok"
        for idle in (node, cluster.new_node(2)):
            for call in (idle.add(4, cluster.addresses[4]), idle.remove(3)):
                with pytest.raises(RuntimeError, match="not running"):
                    await call
        cluster.isolate()
        await cluster.check(1, voters=[1, 2, 3])

    stage(scenario)


# --- tickets ------------------------------------------------------------------------------


@pytest.mark.parametrize("cluster", ["shop", "", "a/3/n4-0000@b:1", "Läden 100%\n"])
@pytest.mark.parametrize("host", ["10.0.0.4", "::1", "fe80::1%eth0", "db_4.example."])
def test_ticket_is_one_word_that_is_read_back(cluster, host):
    ticket = Ticket(cluster, 3, 99, Address(host, 9000))
    assert Ticket.parse(str(ticket)) == ticket
    assert str(ticket).split() == [str(ticket)]


def test_ticket_keeps_its_format():
    """Users store their tickets, so later releases must read this one."""
    assert TICKET == "shop/3/n4-3da6@10.0.0.4:9000"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("layout", ["{}", "{}\n", "{}\r\n", "\n  {} \t\n\n"])
def test_ticket_that_was_saved_in_a_file_is_accepted(tmp_path, layout, encoding):
    (file := tmp_path / "ticket").write_bytes(layout.format(TICKET).encode(encoding))
    assert Ticket.parse(file.read_bytes().decode()) == Ticket.parse(TICKET)


def test_ticket_with_one_wrong_or_missing_character_before_the_address_is_refused(tmp_path):
    for place in range(TICKET.index("@") + 1):
        for character in {"", *"0123456789abcdefnS/-@ "} - {TICKET[place]}:
            mistyped = TICKET[:place] + character + TICKET[place + 1 :]
            with pytest.raises(ValueError, match=r"mistyped.*Node\.add"):
                multi.Node.from_ticket(mistyped, tmp_path / "n4")
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    "wrong",
    [
        *("", "None", "ticket.txt", f'"{TICKET}"', f"TICKET={TICKET}", f"{TICKET}\n{TICKET}"),
        *(TICKET * 2, f"{TICKET} # n4", TICKET.removesuffix(":9000"), TICKET.partition("@")[0]),
        TICKET.replace("10.0.0.4", "0.0.0.0"),  # noqa: S104
        str(Ticket("shop", 3, 3, Address("10.0.0.3", 9000))),
        *(None, TICKET.encode(), multi.Reply(1, "ok", TICKET)),
    ],
    ids=repr,
)
def test_anything_but_a_ticket_is_refused(tmp_path, wrong):
    with pytest.raises(ValueError, match="ticket"):
        multi.Node.from_ticket(wrong, tmp_path / "n4")
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    "wrong", [{"create": True}, {"cluster": "shop"}, {"listen": 9000}], ids=str
)
def test_from_ticket_names_a_wrong_option(tmp_path, wrong):
    with pytest.raises((TypeError, ValueError), match=next(iter(wrong))):
        multi.Node.from_ticket(TICKET, tmp_path / "n4", **wrong)


@pytest.mark.parametrize(
    "foreign", [{"cluster": "bank"}, {"founder_count": 2}, {"node": 5}], ids=str
)
def test_foreign_ticket_gets_no_vote_and_opens_no_directory_of_this_cluster(stage, foreign):
    async def scenario(cluster):
        await cluster.found()
        await cluster.invite(4)
        right = cluster.tickets[4]
        wrong = str(Ticket.parse(right)._replace(**foreign))
        cluster.tickets[4] = wrong
        async with changing_nothing(cluster):
            await cluster.start(4, path=cluster.root / "foreign")
            assert "ticket is from this cluster" in await refusal(cluster.try_write(4))
            await cluster.stop(4)
        cluster.tickets[4] = right
        await cluster.join(4)
        await cluster.stop(4)
        before = files_in(cluster.path(4))
        cluster.tickets[4] = wrong
        with pytest.raises(ForeignDirectory):
            await cluster.start(4)
        assert files_in(cluster.path(4)) == before

    stage(scenario)


def test_ticket_with_a_mistyped_address_gets_no_vote_until_it_is_corrected(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.invite(4)
        cluster.tickets[4] = cluster.tickets[4].replace(cluster.addresses[4], cluster.addresses[9])
        async with changing_nothing(cluster):
            await cluster.start(4)
            assert "address that was passed to add" in await refusal(cluster.try_write(4))
            await cluster.stop(4)
        await cluster.join(4)
        await cluster.check(4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_ticket_leaves_a_directory_with_other_content_unchanged(stage, tmp_path):
    (documents := tmp_path / "documents").mkdir()
    (documents / "letter.txt").write_text("Dear Leslie")

    async def scenario(cluster):
        await cluster.found()
        await cluster.invite(4)
        await cluster.stop(3)
        for path, error in ((cluster.path(3), ForeignDirectory), (documents, NotFormatted)):
            before = {file: file.read_bytes() for file in path.iterdir()}
            with pytest.raises(error):
                await cluster.start(4, path=path)
            assert {file: file.read_bytes() for file in path.iterdir()} == before

    stage(scenario)
