"""A simulated dry run of a scenario, with the same nodes missing as in a real cluster."""

from dataclasses import replace

from orchestrator.backends.membership import Membership
from orchestrator.results.end_state import end_state
from orchestrator.results.metrics import figures
from paxos.scenario import IndexedEvents, Run, Scenario, check_expectations
from paxos.scenario import model as do
from paxos.scenario.multi.actions import ChangeVoters
from paxos.simulator.player import play


def rehearse(scenario: Scenario, membership: Membership, seed: int) -> set[int]:
    """Simulate the scenario, and return numbers that identify what failed. Implements ``DryRun``."""
    before = [do.Step(action) for action in _losses(membership)]
    record = play(
        replace(scenario, steps=(*before, *scenario.steps)), len(membership.members), seed
    )
    events = IndexedEvents(record.instances)
    events.extend(record.events)
    operations = {op.name: op.number for op in record.operations}
    rows = {row: figures(ops, record.events) for row, ops in record.rows.items()}
    state = end_state(record.record, record.events)
    run = Run(membership.members, events, operations, rows, state)
    findings = check_expectations(scenario, run)
    met = [record.failure is None, *(finding.met for finding in findings)]
    return {place for place, is_met in enumerate(met) if not is_met}


def _losses(membership: Membership) -> list[do.Action]:
    """Return the faults that turn a complete cluster into one with this membership."""
    losses: list[do.Action] = (
        [ChangeVoters("remove", membership.spares)] if membership.spares else []
    )
    for node in membership.non_voting:
        losses += [
            do.Command("kill", (node,)),
            do.DiskFault(node, "lose"),
            do.DiskFault(node, "recover"),
            do.Command("start", (node,)),
        ]
    return [*losses, *(do.Command("kill", (node,)) for node in membership.out)]
