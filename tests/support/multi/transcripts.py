"""Simulated runs of Multi-Paxos scenarios, and what the terminal prints for them."""

from orchestrator.console.multi.transcript import multi_transcript_of
from orchestrator.console.reporters import SCREEN
from orchestrator.results.end_state import end_state
from orchestrator.verification.simulation import play_sim
from paxos.checker import merge
from paxos.sandbox.replay import replay
from paxos.scenario import Run, check_expectations, parse

SEED = 1


def scenario_of(*steps, **fields):
    """Return a Multi-Paxos scenario for three nodes."""
    data = {"title": "Test", "protocol": "multi", "nodes": 3, "steps": list(steps)}
    return parse("test", data | fields)


def run_of(scenario, seed=SEED):
    """Run a scenario in the simulator, and return its record."""
    return play_sim(scenario, scenario.node_counts[0], seed, "run", replay=replay)[1]


def events_of(run):
    """Return the merged events of a run."""
    return merge(event for log in run.backend.logs().values() for event in log)


def unmet(run):
    """Return the failure of a run's steps, if any, and its unmet expectations."""
    operations = {op.name: op.number for op in run.operations.all}
    state = end_state(run, events_of(run))
    findings = check_expectations(
        run.scenario, Run(run.backend.members, run.backend.events(), operations, state=state)
    )
    return [*filter(None, [run.failure]), *(finding for finding in findings if not finding.met)]


def transcript_of(run, **options):
    """Return the message flow and the closing table at 80 columns."""
    transcript = multi_transcript_of(run.scenario, events_of(run), SCREEN, 80, **options)
    return "".join(f"{row.plain}\n" for row in transcript.text)
