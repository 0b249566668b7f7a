"""The result of each part of a live run, and the summary of all parts."""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

from orchestrator.admin.clients.replies import EndReply, PartOutcome
from orchestrator.results.whole_run import worst_exit_code, worst_verdict
from orchestrator.utils.paths import LabPaths
from paxos.checker import OK, UNKNOWN, VIOLATED, Verdict
from paxos.checker.multi.summary import ANOMALIES
from paxos.events.older_disk import older_disk_sentence
from paxos.events.subject import BUILT_IN, subject_sentence
from paxos.protocols import ProtocolName

_SAFETY: Final = {
    OK: "Safety held.",
    VIOLATED: "Safety was violated.",
    UNKNOWN: "Safety could not be fully checked.",
}
_MAX_QUOTED_COUNT: Final = 3
"""The most notes, omissions, and rules of an omission that the summary quotes."""


def outcome_of(run: str, verdict: Verdict, exit_code: int) -> PartOutcome:
    """Return the result of a part that was checked."""
    outcome: PartOutcome = {"run": run, "verdict": verdict.verdict, "exit_code": exit_code}
    if verdict.verdict == UNKNOWN and verdict.unknown:
        outcome["reason"] = verdict.unknown[0].reason
    if verdict.older_disks:
        outcome["older_disks"] = list(verdict.older_disks)
    if verdict.protocol != ProtocolName.MULTI:
        if verdict.not_checked:
            outcome |= {"is_partial": True, "not_checked": verdict.not_checked}
        # Without any event of an instance, the checker's only complaint is that there is none.
        has_events = verdict.event_count or verdict.other_line_count
        if len(verdict.unknown) == 1 and not has_events:
            outcome["is_empty"] = True
        return outcome
    if verdict.headline:
        outcome |= {"headline": verdict.headline, "anomaly": verdict.as_json()["anomaly"]}
    return outcome | {
        "operations": verdict.operation_count,
        "linearizable": verdict.rules["linearizable"].verdict,
        "is_partial": bool(verdict.not_checked),
        "not_checked": verdict.not_checked,
    }


def unwritten(run: str, failure: str) -> PartOutcome:
    """Return the result of a part whose files could not be written, as on a full disk."""
    return {"run": run, "verdict": UNKNOWN, "exit_code": 3, "log_failure": failure}


def summary(last: Path, outcomes: Sequence[PartOutcome], subject: str) -> EndReply:
    """Return the result of a run, given the directory of its last part and the code that ran."""
    verdict = worst_verdict(part["verdict"] for part in outcomes)
    result: EndReply = {
        "run": last.name,
        "verdict": verdict,
        "sentence": "",
        "exit_code": worst_exit_code(part["exit_code"] for part in outcomes),
        "parts": list(outcomes),
    }
    where = f"in {LabPaths.shown(last)}"
    if len(outcomes) > 1:
        where = f"in {len(outcomes)} parts, the last {where}"
    sentences = [f"The run has ended and is saved {where}.", _SAFETY[verdict]]
    is_empty = all(part.get("is_empty") for part in outcomes)
    if is_empty:
        sentences[1] = "No value was proposed, so there was nothing to check."
    reasons = [part["reason"] for part in outcomes if "reason" in part and not part.get("is_empty")]
    sentences += [f"Reason: {reason}." for reason in reasons[:1] if verdict == UNKNOWN]
    if older := [node for part in outcomes for node in part.get("older_disks", ())]:
        sentences.append(older_disk_sentence(older, is_violated=verdict == VIOLATED))
    if unwritten_parts := [part for part in outcomes if "log_failure" in part]:
        result["log_failure"] = unwritten_parts[0]["log_failure"]
        part_names = unwritten_parts[0]["run"] + (
            f" and {len(unwritten_parts) - 1} later" if unwritten_parts[1:] else ""
        )
        part_names += f" part{'s' * (len(unwritten_parts) > 2)}" if unwritten_parts[1:] else ""
        sentences[0] = f"The run has ended. What could be written is {where}."
        sentences.append(f"Not checked: {part_names}, because {result['log_failure']}.")
    sentences += [*_linearizability(outcomes), *_omissions(outcomes)]
    sentences += [f"{part['run']}: {part['note']}." for part in outcomes if "note" in part][
        :_MAX_QUOTED_COUNT
    ]
    # The reader assumes the built-in code. If safety did not hold, their edit may be the cause.
    if not is_empty and (subject != BUILT_IN or verdict != OK):
        sentences.append(subject_sentence(subject))
    if with_headline := [part for part in outcomes if "headline" in part]:
        result["headline"] = min(with_headline, key=_rank)["headline"]
        sentences.insert(0, result["headline"])
    result["sentence"] = " ".join(sentences)
    return result


def _rank(outcome: PartOutcome) -> int:
    """Rank a violation: an anomaly that can cause others is first, and one without a name last."""
    return (*ANOMALIES, "").index(outcome["anomaly"])


def _linearizability(outcomes: Sequence[PartOutcome]) -> list[str]:
    """Count the operations of the parts in which the rule ``linearizable`` had a result."""
    counts = [part["operations"] for part in outcomes if part.get("linearizable") in {OK, VIOLATED}]
    if not counts:
        return []
    noun = "operation was" if sum(counts) == 1 else "operations were"
    return [f"{sum(counts):,} client {noun} checked for linearizability."]


def _rules_text(rules: Sequence[str]) -> str:
    """List a few rules in parentheses. A long list is left to ``paxos-lab check``."""
    return f" ({', '.join(rules)})" if len(rules) <= _MAX_QUOTED_COUNT else ""


def _omissions(outcomes: Sequence[PartOutcome]) -> list[str]:
    """Quote the checker's own reason for each check that it left out."""
    notes = [
        f"Not checked{' in ' + part['run'] if len(outcomes) > 1 else ''}"
        f"{_rules_text(omission['rules'])}: {omission['reason']}."
        for part in outcomes
        for omission in part.get("not_checked", ())
    ]
    if len(notes) > _MAX_QUOTED_COUNT:
        notes[_MAX_QUOTED_COUNT:] = [
            f"`paxos-lab check` lists {len(notes) - _MAX_QUOTED_COUNT} more."
        ]
    return notes
