"""The check of a store's client history: its search, its shrinking and its wording."""

import random
from collections import Counter
from dataclasses import replace

import pytest

from paxos.checker._registers import (
    Fault,
    History,
    Operation,
    Outcome,
    Status,
    check_history,
    check_key,
)
from paxos.checker._registers.search import shrink
from tests.support.thorough import THOROUGH

OK, NO_KEY, MISMATCH, FAILED, UNKNOWN = Status


def op(f, value, start, end, status=OK, *, expected=None, node="n0"):
    fields = {"value": value, "expected": expected, "status": status, "start": start, "end": end}
    return Operation(process=0, node=node, f=f, key=3, **fields)


def brute_force(operations, state=None):
    """Try every order, straight from the definition of linearizability."""
    answered = [one for one in operations if one.status is not UNKNOWN]
    if not answered:
        return True
    for one in operations:
        if any(other.end < one.start for other in answered):
            continue
        after, fits = state, True
        if one.status is NO_KEY:
            fits = state is None
        elif one.status is MISMATCH:
            fits = state != one.expected
        elif one.status is FAILED:
            pass
        elif one.f == "read":
            fits = one.status is UNKNOWN or state == one.value
        else:
            after, fits = one.value, one.f == "write" or state == one.expected
        if fits and brute_force([other for other in operations if other is not one], after):
            return True
    return False


def random_history(rng, count, *, error_rate, unknown_rate=0.3, spread=4):
    """Run a register that sometimes answers from an earlier state, or wrongly reports failure."""
    states, operations, is_unique = [None], [], rng.random() < 0.5
    for index in range(count):
        f = rng.choice(["read", "write", "cas", "cas"])
        state = rng.choice(states) if rng.random() < error_rate else states[-1]
        value = index + 1 if is_unique else rng.choice([1, 2, 3, 4, None])
        expected = rng.choice(states[-2:]) if f == "cas" else None
        status = OK
        if f != "write" and state is None and rng.random() < 0.5:
            status = NO_KEY
        elif f == "cas" and state != expected:
            status = MISMATCH
        is_lost = rng.random() < unknown_rate
        if f != "read" and status is OK and not (is_lost and rng.random() < 0.5):
            states.append(value)
        start, end = (
            100 + 2 * index - rng.randint(0, spread),
            100 + 2 * index + rng.randint(0, spread),
        )
        if is_lost:
            status, end = UNKNOWN, rng.choice([None, end])
        elif rng.random() < error_rate / 4:
            status = FAILED
        operations.append(
            op(f, state if f == "read" else value, start, end, status, expected=expected)
        )
    return sorted(operations, key=lambda one: one.start)


def test_search_and_shrinking_agree_with_brute_force():
    found = Counter()
    for seed in range(50_000 if THOROUGH else 3_000):
        rng = random.Random(seed)
        operations = random_history(rng, rng.randint(1, 8), error_rate=0.5)
        result = check_history(History(operations))
        expected = Outcome.LINEARIZABLE if brute_force(operations) else Outcome.VIOLATED
        assert result.outcome is expected, seed
        found[result.violation and result.violation.anomaly] += 1
        if result.violation:
            core = shrink(operations)
            weaker = core + [
                replace(x, status=UNKNOWN)
                for x in operations
                if x.status in {OK, UNKNOWN} and x not in core
            ]
            assert not brute_force(weaker), seed
            assert set(core) <= set(result.violation.operations) <= set(operations), seed
    assert found[None] > 1000
    for name in ("stale read", "lost write", "failed write took effect", "not linearizable"):
        assert found[name] > 5, found


def test_long_correct_histories_with_many_unanswered_writes_pass():
    for seed in range(10):
        operations = random_history(random.Random(seed), 150, error_rate=0, unknown_rate=0.1)
        assert check_key(operations) is Outcome.LINEARIZABLE, seed


def test_unanswered_writes_that_nobody_saw_do_not_exhaust_the_search():
    operations = [op("write", 100 + n, n, None, UNKNOWN) for n in range(40)]
    operations += [op("write", 1, 50, 51), op("cas", 9, 52, 53, MISMATCH, expected=1)]
    assert check_key(operations, 100) is Outcome.LINEARIZABLE
    assert check_key([*operations, op("read", 1, 54, 55)], 100) is Outcome.VIOLATED


def test_search_at_its_limit_is_not_a_violation():
    operations = [*(op("write", n, 0, 1) for n in range(10)), op("read", 99, 2, 3)]
    result = check_history(History(operations), max_step_count=50)
    assert (result.outcome, result.violation, result.unchecked_keys) == (
        Outcome.UNKNOWN,
        None,
        (3,),
    )
    assert check_history(History(operations)).outcome is Outcome.VIOLATED


def test_stale_read_is_shrunk_to_three_operations_and_the_fault_between_them():
    operations = [op("write", n, 2 * n, 2 * n + 1) for n in range(79)]
    operations += [op("cas", 87, 210, 211, expected=78, node="n2"), op("read", 78, 220, 221)]
    operations += [op("read", 87, 230, 231, node="n1")]
    faults = [Fault(5, "n1 is paused"), Fault(9, "n1 is resumed", is_repair=True)]
    faults += [Fault(200, "n0 is cut off from n1 and n2"), Fault(225, "healed", is_repair=True)]
    violation = check_history(History(operations, faults)).violation
    assert violation.anomaly == "stale read"
    assert violation.sentence == "a read returned an overwritten value"
    assert violation.lines == (
        "1. n0: write key 3 = 78      ok",
        "2. n0 is cut off from n1 and n2",
        "3. n2: cas key 3, 78 to 87   ok",
        "4. n0: read key 3            78, although step 3 had finished",
    )


@pytest.mark.parametrize(
    ("anomaly", "later"),
    [
        ("lost write", [op("read", None, 2, 3, NO_KEY), op("read", None, 4, 5, NO_KEY, node="n1")]),
        ("lost write", [op("write", 2, 2, 3), op("cas", 3, 4, 5, expected=1)]),
        ("lost write", [op("cas", 2, 2, 5, expected=1), op("cas", 3, 3, 6, expected=1)]),
        ("stale read", [op("read", None, 2, 3, NO_KEY), op("read", 1, 4, 5)]),
        ("invented value", [op("read", 7, 2, 3)]),
        ("failed write took effect", [op("write", 2, 2, 3, FAILED), op("read", 2, 4, 5)]),
        ("not linearizable", [op("cas", 2, 2, 3, MISMATCH, expected=1)]),
    ],
)
def test_violation_gets_its_name(anomaly, later):
    assert check_history(History([op("write", 1, 0, 1), *later])).violation.anomaly == anomaly


@pytest.mark.parametrize("later_count", range(1, 8))
def test_stale_read_is_blamed_and_not_a_later_read_of_the_new_value(later_count):
    stale = op("read", 8, 5, 6)
    later = [op("read", 30, 7 + 2 * n, 8 + 2 * n) for n in range(later_count)]
    operations = [op("write", 8, 1, 2), op("write", 30, 3, 4), stale, *later]
    assert shrink(operations) == operations[:3]


def test_late_violation_in_a_long_history_is_shrunk_to_a_few_operations():
    operations = random_history(random.Random(1), 1000, error_rate=0, unknown_rate=0.002)
    read = [one for one in operations if (one.f, one.status) == ("read", OK)][-50]
    read.value = next(one.value for one in operations if (one.f, one.status) == ("write", OK))
    shown = check_history(History(operations)).violation.operations
    assert (len(shown), shown[-1]) == (3, read)
