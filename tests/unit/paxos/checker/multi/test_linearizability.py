"""The search for a linearization, and the history that it is given."""

import itertools
import random
import re

import pytest

from paxos.checker import check_lines
from paxos.checker.multi.linearizability import ILLEGAL, Operation, Outcome, linearize
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.messages import Accepted
from tests.support.multi.cluster import Cluster, random_run
from tests.support.multi.logs import last, searched, stale_read
from tests.support.multi.public_histories import FOLDER, known_histories, needs_histories
from tests.support.thorough import THOROUGH

LIMIT = 2_000_000


def register(state, call):
    """Model a register. A call is (operation, argument, status)."""
    op, argument, status = call
    if op == "read":
        return state if state == argument else ILLEGAL
    if op == "write":
        return argument
    if op == "append":
        return state + argument
    old, new = argument
    if status == "fail":
        return state if state != old else ILLEGAL
    return new if state == old else ILLEGAL


def operations_of(events):
    """Convert (client, status, operation, argument) tuples in real-time order."""
    starts, reply_count, operations = {}, 0, []
    for client, status, op, argument in events:
        if status == "invoke":
            starts[client] = (reply_count,), op, argument
        elif status != "info" and argument != ":timed-out":
            reply_count += 1
            call, is_read = (op, argument, status), op == "read" or status == "fail"
            operations.append(Operation(call, starts.pop(client)[0], (0, reply_count), is_read))
    unknown = [start for start in starts.values() if start[1] != "read"]
    return operations + [Operation((op, given, "info"), time, None) for time, op, given in unknown]


def outcomes_of_jepsen(text):
    """Yield the outcome of a Jepsen log of one register."""
    events = re.findall(r"- (\d+)\s+:(\w+)\s+:(\w+)\s+(.*)", text)
    parsed = [
        (*event[:3], tuple(a[1:-1].split()) if (a := event[3])[0] == "[" else a) for event in events
    ]
    yield linearize(operations_of(parsed), "nil", register, LIMIT).outcome


def outcomes_of_kv(text):
    """Yield the outcome of each key, first with a low limit and then with a high one."""
    events = re.findall(
        r':process (\d+), :type :(\w+), :f :(\w+), :key "(.*)", :value "?(.*?)"?}', text
    )
    ops = {"get": "read", "put": "write", "append": "append"}
    histories = [
        operations_of([(c, status, ops[f], value) for c, status, f, k, value in events if k == key])
        for key in sorted({event[3] for event in events})
    ]
    # One key with a violation is enough, and some keys need a far longer search than others.
    for limit in (20_000, LIMIT):
        yield from (linearize(history, "", register, limit).outcome for history in histories)


@needs_histories
@pytest.mark.parametrize(("file", "model", "linearizable"), known_histories())
def test_public_history_gets_its_known_answer(file, model, linearizable):
    """The answers are those that Porcupine expects."""
    text = (FOLDER / file).read_text()
    outcomes = (outcomes_of_jepsen if model == "register" else outcomes_of_kv)(text)
    if linearizable:
        all_outcomes = list(outcomes)
        assert set(all_outcomes[len(all_outcomes) // 2 :]) == {Outcome.LINEARIZABLE}
    else:
        assert Outcome.VIOLATED in outcomes


def random_history(rng):
    """Return up to six operations of three processes that sometimes exchange their clocks."""
    clocks, started, operations = [(0, 0, 0)] * 3, [], []
    while len(operations) + len(started) < 6:
        process, draw = rng.randrange(3), rng.random()
        if draw < 0.35:
            started.append((process, clocks[process]))
        elif draw < 0.6:
            clocks[process] = tuple(map(max, clocks[process], rng.choice(clocks), strict=True))
        elif started:
            process, start = started.pop(rng.randrange(len(started)))
            clocks[process] = tuple(n + (i == process) for i, n in enumerate(clocks[process]))
            call = rng.choice(["read", "write"]), rng.choice("ab"), "ok"
            end = process, clocks[process][process]
            operations.append(Operation(call, start, end, call[0] == "read"))
    return operations + [Operation(("write", "b", "info"), start, None) for _, start in started]


def is_valid_order(order):
    """Apply the definition of a linearization directly."""
    state = "a"
    for index, operation in enumerate(order):
        later_ends = [later.end for later in order[index + 1 :] if later.end]
        state = register(state, operation.call)
        if state is ILLEGAL or any(operation.start[p] >= number for p, number in later_ends):
            return False
    return True


def test_search_agrees_with_trying_every_permutation():
    """The histories are only partially ordered, and both outcomes occur."""
    outcomes = []
    for seed in range(150):
        history = random_history(random.Random(seed))
        # An operation with an unknown outcome that never took effect can be put last.
        expected = any(map(is_valid_order, itertools.permutations(history)))
        outcomes.append(linearize(history, "a", register, LIMIT).outcome)
        assert outcomes[-1] is (Outcome.LINEARIZABLE if expected else Outcome.VIOLATED), seed
    assert min(map(outcomes.count, (Outcome.LINEARIZABLE, Outcome.VIOLATED))) > 20


def test_search_that_reaches_its_limit_is_unknown():
    """Twenty concurrent writes have too many orders to rule out."""
    writes = [Operation(("write", n, "ok"), (0,), (0, n)) for n in range(1, 21)]
    history = [*writes, Operation(("read", "never written", "ok"), (20,), (0, 21), is_read=True)]
    assert linearize(history, None, register, 1000).outcome is Outcome.UNKNOWN


@pytest.mark.parametrize("seed", range(20 if THOROUGH else 5))
def test_correct_run_is_linearizable_from_any_starting_point(seed):
    """A later part of a long run starts in the middle of the log."""
    cluster = random_run(seed)
    assert searched(cluster.events) == []
    assert check_lines(cluster.events).operation_count == len(cluster.results) > 5
    for start in range(100, len(cluster.events), 250):
        assert searched(cluster.events[start:], starts_empty=False) == []


def test_stale_read_is_shown_with_the_writes_that_it_conflicts_with():
    """One of the orchestrator's clients calls n1 after another got its reply from n2."""
    events = stale_read().events
    _, write, read = (event for event in events if event["event"] == "commands_received")
    write["commands"][0]["cause"], read["commands"][0]["cause"] = (
        "orchestrator/1/1",
        "orchestrator/1/3",
    )
    invoked = {"node": "orchestrator", "incarnation": 1, "event": "command_invoked"}
    completed = {"event": "command_completed", "seq": 2, "operation": 1, "outcome": "ok"}
    index = events.index(read)
    events[index:index] = [invoked | completed, invoked | {"seq": 3, "operation": 2}]
    (conflict,) = searched([invoked | {"seq": 1, "operation": 1}, *events])
    assert conflict.key == "fruit"
    assert list(map(str, conflict.operations)) == [
        "the put of 'apple' at n1, which found no value",
        "the put of 'pear' at n2, which found 'apple'",
        "the get at n1, which found 'apple'",
    ]
    assert len(conflict.events) == 6


def test_happened_before_leaves_calls_to_separated_nodes_unordered():
    assert searched(stale_read().events) == []


def test_write_without_a_reply_may_take_effect():
    """A value that was never proposed must not be read, though."""
    cluster = Cluster()
    cluster.request(1, "put", "fruit", "apple")
    cluster.flush(lambda packet: isinstance(packet.message, Accepted))
    cluster.start(1)
    name = cluster.request(2, "get", "fruit")
    cluster.settle()
    assert cluster.results[name].entry.value == "apple"
    assert searched(cluster.events) == []
    without_write = [event for event in cluster.events if event["event"] != "slot_opened"]
    assert len(searched(without_write)) == 1


def test_name_that_a_client_uses_twice_counts_as_one_write():
    """The client's mistake is not a violation of the store."""
    cluster = Cluster()
    for value in ("apple", "pear"):
        cluster.request(1, "put", "fruit", value, session="s", number=1)
        cluster.settle()
    verdict = check_lines(cluster.events)
    assert (verdict.violations, verdict.rules["linearizable"].verdict) == ((), "ok")


def late_retry(*, lagging_node_leads):
    """Return a log, and the index after which n3 answers a retry of a write that it had missed."""
    cluster = Cluster()
    cluster.request(3 if lagging_node_leads else 1, "put", "other", "x")
    cluster.settle()
    write = {"session": "s", "number": 1}
    for arguments in (("put", "fruit", "apple"), ("put", "fruit", "pear")):
        cluster.request(1, *arguments, **write if arguments[2] == "apple" else {})
        if cluster[1].leader.ballot is None:
            cluster.take()
            cluster.fire(1, Timer.ELECTION)
        cluster.flush(lambda packet: packet.to == 3)
    start = len(cluster.events)
    cluster.request(1, "get", "fruit")
    cluster.flush(lambda packet: packet.to == 3)
    answered = last(cluster.events, "commands_answered")
    cluster.request(3, "put", "fruit", "apple", **write)
    retry = last(cluster.events, "commands_received")
    cluster.settle()
    assert not cluster.results["s", 1].repeated
    # The retry is sent only after the read has returned.
    sent = {"event": "multi_have_sent", "seq": 10**6}
    index = cluster.events.index(retry)
    cluster.events[index:index] = [
        answered | sent,
        retry | {"event": "multi_have_received", "cause": "n1/1/1000000"},
    ]
    return cluster.events, start


@pytest.mark.parametrize("lagging_node_leads", [False, True])
def test_retry_of_a_write_from_an_earlier_part_is_no_violation(lagging_node_leads):
    """A node that lags answers the retry with the original result, which is not marked as stored.

    If that node still believes that it leads, it even proposes the write in the same slot.
    """
    lines, start = late_retry(lagging_node_leads=lagging_node_leads)
    assert searched(lines) == []
    assert searched(lines[start:], starts_empty=False) == []


def test_write_with_a_session_is_checked_in_the_part_in_which_it_was_chosen():
    """Only a write that may have run earlier is left out."""
    cluster = Cluster()
    for number, value in enumerate(("apple", "pear"), 1):
        cluster.request(1, "put", "fruit", value, session="s", number=number)
        cluster.settle()
    assert searched(cluster.events, starts_empty=False) == []
    last(cluster.events, "commands_answered")["results"][0]["entry"]["value"] = "plum"
    assert len(searched(cluster.events, starts_empty=False)) == 1
