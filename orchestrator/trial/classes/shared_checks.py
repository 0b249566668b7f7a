"""The part ``class.rules``, which runs the checks of the web UI's "Write Paxos" on role classes."""

from dataclasses import replace
from pathlib import Path
from typing import Any

from orchestrator.results.checking import check_and_explain
from orchestrator.results.run_folder import new_folder, write_json, write_verdict
from orchestrator.results.writer import new_run_name
from orchestrator.scenarios.catalog import BROKEN, broken_names
from orchestrator.scenarios.reading import read_with_data
from orchestrator.trial.classes.user_errors import check_result
from orchestrator.trial.proposer.failures import sentence_of
from orchestrator.trial.report import PartResult
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.paths import LabPaths
from paxos.checker import merge
from paxos.events import closing_fields, encode
from paxos.events.rules import OWN_CLASSES
from paxos.grading.rule_check import first_failure
from paxos.protocol import Roles
from paxos.protocols import ProtocolName
from paxos.runner.run_table import run_table
from paxos.sandbox.user_code.checks import Check, Run
from paxos.sandbox.user_code.grade import check_roles
from paxos.worlds import WorldName


def check_rules(roles: Roles, classes: ClassesFile | None = None) -> PartResult:
    """Run the checks, and save a run that shows the consequence of a failure, if there is one."""
    check = _first_failed_check(roles)
    if not (check.failure and check.run):
        return check_result(check)
    hint = ""
    if check.call and (violations := check.run.violations):
        harm = next((v for v in violations if v.rule == "agreement"), violations[0])
        hint = f"In a run with your code, {sentence_of(harm)}."
    return replace(check_result(check), run=_saved(check.run, classes), hint=hint)


def _first_failed_check(roles: Roles) -> Check:
    stories = {
        f"broken/{name}": read_with_data(BROKEN / f"{name}.yaml")[1] for name in broken_names()
    }
    try:
        return check_roles(roles, None, stories, None)
    except AssertionError, IndexError:
        # A wrong class can break an invariant of the simulator while it looks for a harmful run.
        if call := first_failure(roles):
            return Check(None, call.sentence, call=call)
        raise


def _saved(run: Run, classes: ClassesFile | None) -> Path:
    paths = LabPaths.from_environment()
    name = new_run_name(paths, OWN_CLASSES)
    events = (
        {**event, "run": name} if event["event"] == "run_started" else event for event in run.events
    )
    with new_folder(paths, name) as folder:
        (folder / "events.jsonl").write_bytes(b"".join(map(encode, merge(events))))
        table = {**(run.table or _table_of(run)), "run": name, **classes_field(classes)}
        write_json(folder / "run.json", table)
        write_verdict(folder, *check_and_explain(folder, is_long=False))
    return paths.logs / name


def _table_of(run: Run) -> dict[str, Any]:
    """Return the content of ``run.json`` for a run that no scenario describes."""
    members = sorted({event["node"] for event in run.events if event["event"] == "node_started"})
    numbers = sorted({event["instance"] for event in run.events if event.get("instance")})
    instances = {f"instance-{number}": number for number in numbers}
    return run_table(
        run=OWN_CLASSES,
        scenario=OWN_CLASSES,
        title="A run with your code",
        world=WorldName.SIM,
        members=members,
        instances=instances,
        pieces=closing_fields(run.events, dict.fromkeys(members, (1, 1)), instances)["pieces"],
        settings={},
        variant=OWN_CLASSES,
        protocol=ProtocolName.SINGLE,
    )
