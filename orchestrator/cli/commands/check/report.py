"""The text that ``check`` prints for a log: the result, the details, and where to read on."""

from collections.abc import Sequence
from pathlib import Path

from orchestrator.console.rule_words import pages_sentence
from orchestrator.console.verdict_report import DEPARTED_SENTENCE, details_text, result_sentences
from orchestrator.results.whole_run import WholeRun
from orchestrator.utils.classes_file import classes_of_run
from orchestrator.utils.command_hints import typed
from orchestrator.utils.option_hints import flag_of, option
from orchestrator.utils.wrapping import text_width, wrapped
from paxos.checker import VIOLATED, Verdict
from paxos.events import event_id_of
from paxos.events.subject import subject_of, subject_sentence
from paxos.events.wording import unmet_text


def print_report(
    verdict: Verdict,
    paths: Sequence[Path],
    run_lines: Sequence[str],
    whole_run: WholeRun | None,
    *,
    is_verbose: bool,
) -> None:
    """Print the verdict on a log.

    Args:
        run_lines: the line that names the run, if the user has not named it.
        whole_run: the run of several parts to which the log belongs. Its result comes first and
            last, so that a safe part is not taken for a safe run.
    """
    if whole_run is not None:
        print(whole_run.sentence())
    results = result_sentences(verdict)
    failures = _other_failures(verdict)
    # A report that ends with exit code 1 must not begin with "Safety held".
    _print_sentences(*(results + failures if verdict.verdict == VIOLATED else failures + results))
    files = filter(None, map(classes_of_run, paths))
    subjects = [subject_of(None, file) for file in files] or [verdict.subject]
    _print_sentences(subject_sentence(*subjects, elections=[verdict.election]), *run_lines)
    rest = f"({flag_of('json', 'check')} shows all)"
    print("", details_text(verdict, rest, text_width(), is_verbose=is_verbose), "", sep="\n")
    pages = pages_sentence(verdict.protocol, "docs/explanation/checker.md")
    _print_sentences(_event_id_sentence(verdict), typed(pages))
    if whole_run is not None:
        print("", "The run has several parts:", *whole_run.rows(), whole_run.sentence(), sep="\n")


def _other_failures(verdict: Verdict) -> list[str]:
    """Return a sentence for each reason, other than safety, why the check fails."""
    sentences = [
        f"Not met: {unmet_text(finding['expectation'], finding['evidence'])}."
        for finding in verdict.expectations
        if not finding["met"]
    ]
    if verdict.departed:
        sentences.append(DEPARTED_SENTENCE)
    return sentences


def _event_id_sentence(verdict: Verdict) -> str:
    """Explain the IDs of events by one that the report shows. Return "" if it shows none."""
    events = [violation.at for violation in verdict.violations[:1]]
    events += [chosen.moment for chosen in list(verdict.chosen.values())[:1] if chosen]
    if not events:
        return ""
    event_id = event_id_of(events[0])
    return (
        f"{event_id} names an event in the log: its node, that node's count of starts, and the "
        f"event's number. To ask why it happened, add `{option('why', event_id)}`."
    )


def _print_sentences(*sentences: str) -> None:
    for sentence in sentences:
        for line in wrapped(sentence, text_width()):
            print(line)
