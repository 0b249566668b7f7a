"""The entry point of what-if analysis, and its JSON result."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any, Final

from paxos.conformance import restored
from paxos.events import Event
from paxos.events.rules import RULEBOOK, rule_label
from paxos.explorer import ALWAYS, ProtocolUnderTest
from paxos.explorer.choosable_values import Watch
from paxos.protocol import ROLES, Proposal
from paxos.storage import DiskFaults
from paxos.whatif.bounds import ALREADY, UNKNOWN, WRONG, Bounds, ballot_starters, fresh_values
from paxos.whatif.full_search import search_nodes
from paxos.whatif.manual_steps import NotReplayable, scenario_of
from paxos.whatif.moment import Moment, WhatIfError, find_moment
from paxos.whatif.reconstruction import NodeNow, Now, reconstruct
from paxos.whatif.value_search import search_choices

SCHEMA_VERSION: Final = 1
LIMIT_OF_CHOICES: Final = 40_000
LIMIT_OF_NODES: Final = 300_000

DEFAULT_BALLOTS: Final = 2
MAX_BOUNDS: Final = {"ballots": 4, "crashes": 3, "disk_faults": 2}
"""The maximum of each bound."""


def whatif(
    events: Iterable[Event],
    at: str | int,
    *,
    run: Mapping[str, Any] | None = None,
    instance: int | str | None = None,
    under_test: ProtocolUnderTest | None = None,
    ballots: int = DEFAULT_BALLOTS,
    crashes: int | None = None,
    disk_faults: int | None = None,
    limit: int | None = None,
    watch: Watch | None = None,
    torn: Mapping[str, str] | None = None,
) -> dict[str, Any]:
    """Report what can still happen after an event of a run.

    Args:
        events: the events of all nodes and the orchestrator, in any order.
        at: an event ID, a position in the merged log (from 1), ``chosen`` or ``end``.
        run: the content of ``run.json``, if there is one.
        instance: the instance's number or name. It is needed only if the run has several
            instances and the event belongs to none.
        under_test: the protocol that the nodes ran, which the search also uses. Defaults to the
            correct protocol.
        ballots: the total number of further ballots.
        crashes: the total number of kills and power losses; by default 0, or 1 for a broken
            protocol whose bug needs a crash.
        disk_faults: the number of disk faults; by default 0, or 1 for a broken storage whose bug
            needs one.
        limit: the maximum number of states. The defaults take a few seconds:
            :data:`LIMIT_OF_CHOICES` for the correct protocol, whose search merges many cluster
            states into one, and :data:`LIMIT_OF_NODES` otherwise.
        torn: the log files that end in a partial line, which is not in ``events``. Maps a node to
            the name of its file. The key is ``""`` for a file that belongs to no single node.

    Returns:
        A JSON object with ``v``, ``at``, ``instance``, ``variant`` and these keys:

        - ``verdict``: ``safe within bounds``, ``can go wrong``, ``already wrong`` or ``unknown``,
          explained by ``sentence``.
        - ``chosen``: the value that is already chosen, or null.
        - ``can_choose``: the values that the search found can still be chosen.
        - ``any_other``: whether a new client's value can be chosen. If so, ``can_choose`` includes
          every value proposed so far, because clients may retry.
        - ``states``, ``depth``; ``complete``: whether everything within ``bounds`` was searched.
        - ``ballots_searched``: for the correct protocol, the search is repeated with 0, 1, 2, ...
          further ballots. This is the largest number for which it completed, or null if it never
          did. ``safe within bounds`` holds for that many further ballots.
        - ``properties``: ``holds``, ``broken``, ``seen``, ``never`` or ``unknown``, by name.
        - ``way``: the shortest counterexample, in sentences.
        - ``steps``: the same counterexample, as scenario steps.
        - ``not_playable``: why the counterexample cannot be written as steps, or null.
        - ``scenario``: a scenario with manual delivery that repeats the run up to the event on
          new nodes, and then runs the counterexample.
        - ``no_scenario``: why there is no such scenario, or null.
        - ``nodes``: the reconstructed state of each node.
        - ``abstracts``: the search's abstractions; ``assumed``: facts that the log does not give.

    Raises:
        WhatIfError: the log or an argument is invalid.
    """
    protocol = under_test or ProtocolUnderTest()
    crashes = _crashes(protocol) if crashes is None else crashes
    disk_faults = _disk_faults(protocol) if disk_faults is None else disk_faults
    for name, number in (("ballots", ballots), ("crashes", crashes), ("disk_faults", disk_faults)):
        if not 0 <= number <= MAX_BOUNDS[name]:
            raise WhatIfError(f"{name} must be from 0 to {MAX_BOUNDS[name]}, not {number}")
    if limit is not None and limit < 1:
        raise WhatIfError(f"limit must be at least 1, not {limit}")
    moment = find_moment(events, at, run, instance)
    now = reconstruct(moment, protocol)
    for_choices = _is_correct(protocol) and not disk_faults
    max_states = limit or (LIMIT_OF_CHOICES if for_choices else LIMIT_OF_NODES)
    bounds = Bounds(
        ballots, crashes, disk_faults, max_states, ballot_starters(now), fresh_values(now.values)
    )
    answer = _initial_answer(moment, now, bounds)
    answer["assumed"] += _assumed_of(torn or {}, moment)
    if violations := [v for v in moment.verdict.violations if v.instance == moment.instance]:
        violated_rules = {violation.rule for violation in violations}
        return answer | {
            "verdict": ALREADY,
            "sentence": f"{rule_label(violations[0].rule)} was violated: {violations[0].sentence}",
            "properties": {name: "broken" for name in RULEBOOK if name in violated_rules},
        }
    if now.uncertainties:
        return answer | {
            "sentence": f"the state at {moment.name} is not known: {now.uncertainties[0]}"
        }
    if for_choices:
        return answer | search_choices(moment, now, bounds, watch)
    answer |= search_nodes(now, bounds, watch)
    if answer["verdict"] == WRONG and answer["not_playable"] is None:
        broken = next(name for name in ALWAYS if answer["properties"][name] == "broken")
        try:
            answer["scenario"] = scenario_of(moment, now, answer["steps"], broken)
        except NotReplayable as error:
            answer["no_scenario"] = str(error)
    return answer


def _assumed_of(torn: Mapping[str, str], moment: Moment) -> list[str]:
    """Return the assumption that is made about each truncated log file.

    A node logs an action before it acts. If the log line is incomplete, the action is therefore
    assumed not to have happened yet.
    """
    with_later_events = {event["node"] for event in moment.after}
    return [
        f"{file} ends in a partial line, and the lost events had not happened yet"
        for node, file in torn.items()
        if node not in with_later_events and (node or not with_later_events)
    ]


def _crashes(under_test: ProtocolUnderTest) -> int:
    """Return the number of crashes needed to expose the protocol's bug."""
    return int(under_test.roles.recover is not ROLES.recover or under_test.faults != DiskFaults())


def _disk_faults(under_test: ProtocolUnderTest) -> int:
    """Return the number of disk faults needed to expose the protocol's bug."""
    return int(replace(under_test.faults, synced=DiskFaults().synced) != DiskFaults())


def _is_correct(under_test: ProtocolUnderTest) -> bool:
    return under_test.roles == ROLES and under_test.faults == DiskFaults()


def _initial_answer(moment: Moment, now: Now, bounds: Bounds) -> dict[str, Any]:
    """Return a result with every key set to its value before the search."""
    chosen = moment.verdict.chosen.get(moment.instance)
    return {
        "v": SCHEMA_VERSION,
        "at": moment.name,
        "instance": moment.instance,
        "variant": now.under_test.name or None,
        "verdict": UNKNOWN,
        "sentence": "",
        "chosen": None if chosen is None else chosen.value,
        "can_choose": [],
        "any_other": False,
        "states": 0,
        "depth": 0,
        "complete": False,
        "ballots_searched": None,
        "bounds": {
            "ballots": bounds.ballots,
            "crashes": bounds.crashes,
            "disk_faults": bounds.disk_faults,
            "limit": bounds.limit,
            "may_begin": [f"n{number}" for number in bounds.ballot_starters],
        },
        "properties": {},
        "way": [],
        "steps": [],
        "not_playable": None,
        "scenario": None,
        "no_scenario": None,
        "nodes": [_node(node) for node in now.nodes],
        "abstracts": [],
        "assumed": list(now.assumed),
    }


def _node(node: NodeNow) -> dict[str, Any]:
    durable = node.start.local.disk.durable
    memory = node.memory
    return {
        "node": node.name,
        "status": "refused" if node.start.local.refused else node.status,
        **({} if node.start.local.disk.votes else {"votes": False}),
        "memory": None
        if memory is None
        else {
            "promised": str(memory.acceptor.promised),
            "accepted": _pair(memory.acceptor.accepted),
            "phase": str(memory.proposer.phase),
            "ballot": str(memory.proposer.ballot),
            "learned": None
            if memory.learner.learned is None
            else restored(memory.learner.learned.value),
        },
        "disk": {"promised": str(durable.promised), "accepted": _pair(durable.accepted)},
    }


def _pair(proposal: Proposal | None) -> dict[str, Any] | None:
    if proposal is None:
        return None
    return {"ballot": str(proposal.ballot), "value": restored(proposal.value)}
