"""The summary of a run, as text and as JSON."""

from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Final

from rich.console import Console

from orchestrator.console.layout import paragraph, whole
from orchestrator.console.rule_words import pages_sentence
from orchestrator.console.verdict_report import DEPARTED_SENTENCE, result_sentences
from orchestrator.results.latency.svg import OUTCOMES
from orchestrator.utils.command_hints import typed
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import wrapped
from orchestrator.verification.fuzz_output import GUIDE
from orchestrator.verification.real_fuzz.draw import Round
from orchestrator.verification.real_fuzz.options import Options
from orchestrator.verification.real_fuzz.plan import KINDS, MULTI_KINDS, RECONFIGURE, REPLACE
from orchestrator.verification.real_fuzz.rare_events import RARE_EVENTS
from orchestrator.verification.real_fuzz.runner import WorkloadOutcome
from paxos.checker import OK, VIOLATED, Verdict
from paxos.checker.multi.summary import counted
from paxos.events.subject import subject_of, subject_sentence

_WIDTH: Final = 80
_LABEL_WIDTH: Final = 10
_EXIT_INTERRUPTED: Final = 130
_OLD_DISKS: Final = ("healthy", "lost", "damaged", "returned")
_ATTEMPTS: Final = ("refused", "repeated")
_SHOWN_ROUND_COUNT: Final = 3
_MORE_FAULTS_HINT: Final = "Raise the options --time or --rate of `paxos-lab fuzz`."
_MISSING_FAULT_TEXTS: Final = {
    REPLACE: "no disk was replaced",
    RECONFIGURE: "the voters never changed",
}
_STYLES: Final = {0: "bold green", 1: "bold red"}


@dataclass(frozen=True, slots=True)
class Summary:
    """A finished and checked run."""

    options: Options
    outcome: WorkloadOutcome
    verdict: Verdict
    folder: Path

    @property
    def exit_code(self) -> int:
        """0 passed; 1 a violation or an unmet requirement; 3 inconclusive; 130 interrupted."""
        outcome = self.outcome
        verdict = self.verdict
        if verdict.verdict == VIOLATED or verdict.departed or outcome.has_failed:
            return 1
        if outcome.is_interrupted:
            return _EXIT_INTERRUPTED
        is_complete = outcome.faults and not outcome.timed_out and not self._lacking_kinds
        return 0 if verdict.verdict == OK and is_complete and not self._is_unchecked else 3

    @property
    def _is_unchecked(self) -> bool:
        """Whether the checker skipped a part of a log that it should be able to check in full."""
        outcome = self.outcome
        verdict = self.verdict
        is_correct = self.options.is_multi and self.options.variant is None
        has_ended_early = outcome.is_interrupted or outcome.timed_out or outcome.has_failed
        return is_correct and not has_ended_early and bool(verdict.unknown or verdict.not_checked)

    @property
    def _optional_kinds(self) -> list[str]:
        return [REPLACE] * self.options.replaces + [RECONFIGURE] * self.options.reconfigures

    @property
    def _lacking_kinds(self) -> list[str]:
        return [kind for kind in self._optional_kinds if not self.outcome.faults[kind]]

    @property
    def _kinds(self) -> tuple[str, ...]:
        kinds = MULTI_KINDS if self.options.is_multi else KINDS
        return (*kinds, *self._optional_kinds)

    def as_json(self) -> dict[str, Any]:
        """Return the content of ``summary.json``."""
        options = self.options
        outcome = self.outcome
        verdict = self.verdict
        return {
            "world": options.world,
            "seed": options.seed,
            "nodes": options.node_count,
            "clients": options.client_count,
            "rate": options.rate,
            "variant": options.logged_variant,
            "seconds": _rounded(outcome.seconds),
            "requests": {name: outcome.requests[name] for name in OUTCOMES},
            "faults": {kind: outcome.faults[kind] for kind in self._kinds},
            **(self._multi_json() if options.is_multi else {"instances": outcome.instance_count}),
            "healing_s": _rounded(outcome.healing_s),
            "first_decision_s": _rounded(outcome.first_decision_s),
            "events": verdict.event_count,
            "verdict": verdict.verdict,
            "violated": list(dict.fromkeys(violation.rule for violation in verdict.violations)),
            "conformance": (verdict.conformance or {}).get("verdict"),
            "expectations": outcome.expectations,
            "interrupted": outcome.is_interrupted,
            "timed_out": outcome.timed_out,
            "folder": str(self.folder),
            "exit_code": self.exit_code,
        }

    def _multi_json(self) -> dict[str, Any]:
        verdict = self.verdict
        events = self.outcome.events
        lasting = self.outcome.lasting
        replacements = {key: self.outcome.replacements[key] for key in (*_OLD_DISKS, *_ATTEMPTS)}
        return {
            "protocol": self.options.protocol,
            "slots": verdict.slot_count,
            "leaders": events["leader_elected"],
            "checkpoints": events["checkpoint_persisted"],
            "snapshots": events["snapshot_installed"],
            "operations_checked": verdict.operation_count,
            "not_checked": verdict.not_checked,
            "limits": self.options.limits,
            "filled": self.outcome.is_filled,
            "rounds": [asdict(round_) for round_ in self.outcome.rounds],
            "lasting": lasting
            and {
                "faults": [{"kind": f.kind, "nodes": f.nodes} for f in lasting.faults],
                "answer_s": {
                    node: _rounded(self.outcome.answer_s.get(node)) for node in lasting.must_answer
                },
            },
            "rare_events": {name: self.outcome.rare_events[name] for name in RARE_EVENTS},
            **({"replacements": replacements} if self.options.replaces else {}),
        }

    def save(self) -> None:
        """Write ``summary.json`` and ``summary.txt`` into the run directory."""
        text = "\n".join(
            [*self._conclusion(_WIDTH), "", *self._figures(_WIDTH), "", self._repeat_hint()]
        )
        for name, content in (("summary.json", indented(self.as_json())), ("summary.txt", text)):
            (self.folder / name).write_text(content + "\n", encoding="utf-8")

    def show(self, console: Console) -> None:
        """Print the summary."""
        width = min(console.width, _WIDTH)
        whole(console, "\n".join(self._conclusion(width)), _STYLES.get(self.exit_code, "yellow"))
        whole(console, "\n".join(["", *self._figures(width), ""]))
        paragraph(console, pages_sentence(self.options.protocol, GUIDE))
        whole(console, f"Log: {LabPaths.shown(self.folder)}")
        whole(console, self._repeat_hint())

    def _figures(self, width: int) -> list[str]:
        outcome = self.outcome
        requests = [f"{outcome.requests[name]:,} {name}" for name in OUTCOMES]
        faults = [
            f"{outcome.faults[kind]:,} {kind}" for kind in self._kinds if outcome.faults[kind]
        ]
        total = f"{outcome.requests.total():,}"
        if not self.options.is_multi:
            total += f" in {outcome.instance_count:,} instances"
        return [
            *self._drawn_settings(width),
            *_labelled_lines("Requests", total, requests, width),
            *_labelled_lines(
                "Faults", f"{outcome.faults.total():,} in {outcome.seconds:.0f} s", faults, width
            ),
            *(self._slots(width) if self.options.is_multi else ()),
            *(self._replacements(width) if self.options.replaces else ()),
            *(self._rare_events(width) if self.options.is_multi else ()),
            *self._lasting(width),
            *_labelled_lines("Healing", self._healing(), [], width),
        ]

    def _drawn_settings(self, width: int) -> list[str]:
        limits = [f"{name}={limit}" for name, limit in self.options.limits.items()]
        lines = _labelled_lines("Limits", f"{len(limits)} lowered", limits, width) if limits else []
        if self.outcome.is_filled:
            lines += _labelled_lines(
                "Store", "filled almost to its limit before the first fault", [], width
            )
        rounds = self.outcome.rounds
        for round_ in rounds[:_SHOWN_ROUND_COUNT]:
            lines += _round_lines(round_, width)
        if omitted_count := len(rounds[_SHOWN_ROUND_COUNT:]):
            lines += _labelled_lines(
                "", f"({counted(omitted_count, 'more round')} in summary.json)", [], width
            )
        return [*lines, ""] if lines else []

    def _rare_events(self, width: int) -> list[str]:
        missed = [text for name, text in RARE_EVENTS.items() if not self.outcome.rare_events[name]]
        total = f"{len(RARE_EVENTS) - len(missed)} of {len(RARE_EVENTS)} kinds of rare event"
        return _labelled_lines(
            "Reached", total + ("; not reached:" if missed else ""), missed, width
        )

    def _lasting(self, width: int) -> list[str]:
        lasting = self.outcome.lasting
        answer_s = self.outcome.answer_s
        if lasting is None:
            return []
        total = f"{len(answer_s)} of {len(lasting.must_answer)} called nodes answered"
        if answer_s:
            total += f" within {max(answer_s.values()):.1f} s"
        return _labelled_lines("Lasting", f"{total}, in spite of:", lasting.labels, width)

    def _slots(self, width: int) -> list[str]:
        counts = self._multi_json()
        parts = [
            f"{counted(counts['leaders'], 'leader')} elected",
            f"{counted(counts['checkpoints'], 'checkpoint')} written",
            f"{counted(counts['snapshots'], 'snapshot')} installed",
            f"{counted(counts['operations_checked'], 'operation')} checked",
        ]
        return _labelled_lines("Slots", f"{counts['slots']:,}", parts, width)

    def _replacements(self, width: int) -> list[str]:
        counts = self.outcome.replacements
        parts = [f"{counts[state]:,} {state}" for state in _OLD_DISKS]
        parts += [f"{counted(counts[ending], 'attempt')} {ending}" for ending in _ATTEMPTS]
        return _labelled_lines(
            "Replaced", counted(self.outcome.faults[REPLACE], "disk"), parts, width
        )

    def _healing(self) -> str:
        healing_s = self.outcome.healing_s
        first_s = self.outcome.first_decision_s
        if healing_s is None:
            return "failed"
        if first_s is None:
            return f"took {healing_s:.1f} s; no decision followed"
        return f"took {healing_s:.1f} s; the first decision came {first_s * 1000:,.0f} ms later"

    def _conclusion(self, width: int) -> list[str]:
        verdict = self.verdict
        evidence = [
            verdict.breaches_text(1, width=width),
            verdict.conformance_text(width) if verdict.departed else "",
        ]
        results = result_sentences(verdict)
        problems = self._problems()
        # A run that did not pass must not begin with "Safety held".
        sentences = results + problems if verdict.verdict == VIOLATED else problems + results
        sentences += [f"Not checked: {uncertainty.reason}" for uncertainty in verdict.unknown[:3]]
        sentences += [f"Not checked: {omission['reason']}." for omission in verdict.not_checked]
        sentences += [
            f"{check['expectation'].capitalize()}."
            for check in self.outcome.expectations
            if check["met"]
        ]
        sentences.append(subject_sentence(subject_of(self.options.variant, self.options.classes)))
        lines = [line for sentence in sentences for line in wrapped(sentence, width)]
        return [*lines, *(f"\n{text}" for text in evidence if text)]

    def _problems(self) -> list[str]:
        """Return a sentence for each reason, other than safety, why the run does not pass."""
        sentences = [
            f"NOT met: {check['expectation']}: {check['evidence']}."
            for check in self.outcome.expectations
            if not check["met"]
        ]
        if self.verdict.departed:
            sentences.append(DEPARTED_SENTENCE)
        if self._is_unchecked:
            sentences.append(
                "This is a finding: the log of correct nodes must be checked in full, so the "
                "nodes, the orchestrator or the checker have a bug."
            )
        if self.outcome.is_interrupted:
            sentences.append("Interrupted: the run so far was saved and checked.")
        elif self.outcome.timed_out:
            sentences.append("Inconclusive: a step timed out, perhaps because the machine is busy.")
        elif not self.outcome.faults:
            sentences.append(f"Inconclusive: no fault was injected. {typed(_MORE_FAULTS_HINT)}")
        elif self._lacking_kinds:
            lack = " and ".join(_MISSING_FAULT_TEXTS[kind] for kind in self._lacking_kinds)
            sentences.append(f"Inconclusive: {lack}. {typed(_MORE_FAULTS_HINT)}")
        return sentences

    def _repeat_hint(self) -> str:
        return f"Again: {self.options.repeat_command}"


def _round_lines(drawn: Round, width: int) -> list[str]:
    mix = drawn.requests
    requests = f"{counted(mix.key_count, 'key')}, {mix.texts} texts, "
    requests += f"{mix.session_percent}% in sessions, every {drawn.interval_ms} ms"
    settings = [f"{name}={value}" for name, value in drawn.settings.items()]
    lines = _labelled_lines(f"Round {drawn.number}", requests, [], width)
    for label, parts in (
        ("operations", mix.operations),
        ("faults", drawn.faults),
        ("settings", settings),
    ):
        lines += _labelled_lines("", "", [f"{label}: {parts[0]}", *parts[1:]], width)[1:]
    return lines


def _labelled_lines(label: str, total: str, parts: list[str], width: int) -> list[str]:
    """Return a labelled total, and below it the parts, wrapped only between two parts."""
    lines = [f"{label:<{_LABEL_WIDTH}}{total}"]
    for number, part in enumerate(parts, start=1):
        text = part if number == len(parts) else f"{part},"
        if number == 1 or len(lines[-1]) + 1 + len(text) > width:
            lines.append(" " * _LABEL_WIDTH + text)
        else:
            lines[-1] += f" {text}"
    return lines


def _rounded(seconds: float | None) -> float | None:
    return None if seconds is None else round(seconds, 3)
