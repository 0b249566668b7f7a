"""The checker's verdict for a reader of "Paxos in ten minutes": the result, and its details.

``Verdict.as_text`` has the same facts in the checker's own terms. Its wording is fixed, because it
is a field of ``fuzz --json``.
"""

from typing import Final

from orchestrator.console.rule_words import demand_text, violation_sentence
from orchestrator.utils.wrapping import wrapped
from paxos.checker import OK, UNKNOWN, VIOLATED, Verdict
from paxos.checker.multi.summary import counted
from paxos.events.older_disk import older_disk_sentence
from paxos.events.witnessed import NOT_CHECKED
from paxos.protocols import ProtocolName

_OWN_CODE: Final = "Paxos Lab's own protocol code"
DEPARTED_SENTENCE: Final = f'Failed: a node did what {_OWN_CODE} would not do; see "Conformance".'


def result_sentences(verdict: Verdict) -> list[str]:
    """Say whether safety held, and what that means."""
    if verdict.verdict == VIOLATED:
        return _violation_sentences(verdict)
    sentences = [verdict.sentence()]
    if verdict.verdict == UNKNOWN:
        sentences.append("No violation was found, but the log cannot show that there was none.")
    elif not (verdict.is_part or verdict.not_checked or verdict.unchecked_rules):
        unit = "slot" if verdict.protocol == ProtocolName.MULTI else "instance"
        sentences.append(
            f"In each {unit}, at most one value was chosen, only a proposed value was chosen, "
            "and no node learned any other."
        )
    return sentences


def _violation_sentences(verdict: Verdict) -> list[str]:
    if verdict.anomaly:
        sentences = ["Safety was violated.", verdict.headline]
    else:
        sentences = [violation_sentence([violation.rule for violation in verdict.violations])]
    if verdict.older_disks:
        sentences.append(older_disk_sentence(verdict.older_disks, is_violated=True))
    part = " of one part of a longer run" if verdict.is_part else ""
    return [*sentences, f"The check{part} covered {verdict.scope_text()}."]


def details_text(verdict: Verdict, rest: str, width: int, *, is_verbose: bool) -> str:
    """Format the reasons for the result, each rule's result, and what happened in the run.

    Args:
        rest: where the reader can find the items that the text leaves out.
        is_verbose: also list what did not happen, and how a broken variant differs from our code.
    """
    parts = [
        verdict.breaches_text(rest=rest, width=width),
        verdict.uncertainties_text(rest, width),
        _rules_table(verdict, width),
        verdict.not_checked_text(width),
        verdict.voters_text(width),
        verdict.chosen_text(width, is_spelled_out=True),
        verdict.coverage_text(width, with_unseen=is_verbose),
        _replay_text(verdict, width, is_verbose=is_verbose),
    ]
    return "\n\n".join(filter(None, parts))


def _rules_table(verdict: Verdict, width: int) -> str:
    rows = [("Check", "Result", "Cases", "What must hold (rules of Paxos)")]
    for name, rule in verdict.rules.items():
        if rule.verdict == NOT_CHECKED:
            rows.append((name, "not checked", "", demand_text(name)))
        else:
            rows.append((name, rule.verdict, f"{rule.judged:,}", demand_text(name)))
    name_width, result_width, count_width = (max(len(row[i]) for row in rows) for i in range(3))
    lines = []
    for name, result, count, demand in rows:
        head = f"{name:<{name_width}}  {result:<{result_width}}  {count:>{count_width}}  "
        lines += wrapped(demand, width, head, " " * min(len(head), width // 2))
    return "\n".join(lines)


def _replay_text(verdict: Verdict, width: int, *, is_verbose: bool) -> str:
    """Say whether the nodes did what our code does with the same inputs."""
    replay = verdict.conformance
    if replay is None or (verdict.protocol == ProtocolName.MULTI and not is_verbose):
        return ""
    if verdict.departed or is_verbose:
        legend = f'(Conformance compares the log with {_OWN_CODE}, the "core".)'
        return "\n".join([verdict.conformance_text(width), *wrapped(legend, width, "  ")])
    if replay["verdict"] == OK:
        text = (
            f"The nodes did exactly what {_OWN_CODE} does with the same inputs "
            f"({counted(replay['steps'], 'step')} compared)."
        )
    else:
        extent = "not" if replay["verdict"] == "skipped" else "only partly"
        text = f"The log was {extent} compared with {_OWN_CODE}: {replay['reasons'][0]}."
    return "\n".join(wrapped(text, width))
