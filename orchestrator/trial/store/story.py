"""The description of a failed run: what went wrong, and each step that led there."""

import json
import traceback
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any, Final

from node.custom_roles import place
from orchestrator.trial.kv.protocol import ProtocolError, quoted
from orchestrator.trial.report import Outcome, PartResult, printable
from orchestrator.trial.store import steps
from orchestrator.trial.store.cluster import NodeRaised, SimulatedCluster
from orchestrator.trial.store.network import StoppedServing
from orchestrator.trial.store.runs import FailedRun
from orchestrator.trial.store.surroundings import CALL_LIMIT_S, EndlessCall, NotSimulated
from orchestrator.utils.counts import counted
from paxos.checker.registers import Violation
from paxos.limits import shortened

REAL_PROCESSES: Final = "`paxos-lab try --kv -- python3 store.py`"

_STEP_LIMIT_COUNT: Final = 100
_LINE_LIMIT_COUNT: Final = 30
_FRAME_LIMIT_COUNT: Final = 6
_REPLIES: Final = {11: "UNAVAILABLE", 20: "no such key", 22: "precondition failed"}


def described(failed: FailedRun) -> PartResult:
    """Describe a run whose cluster has recorded its happenings."""
    cluster = failed.cluster
    story = story_of(cluster, 0, len(failed.steps))
    match failed.problem:
        case Violation() as violation:
            numbers = _listed([str(_number(cluster, op.start)) for op in violation.operations])
            sentence = f"The replies are not linearizable: {violation.sentence}. See step"
            sentence += f"{'s' if violation.operations[1:] else ''} {numbers}."
            return PartResult(Outcome.BROKEN, violation.anomaly, None, sentence, story)
        case StoppedServing() as stopped:
            sentence = _stop_sentence(failed, stopped, has_story=bool(story))
            return PartResult(Outcome.BROKEN, "the store stops serving", None, sentence, story)
        case NodeRaised(error=error):
            return _raised(cluster, error, story)


def story_of(cluster: SimulatedCluster, start: int, end: int) -> list[str]:
    """Describe some steps. A node's first start is left out if it has no visible effect."""
    story = []
    for step, happenings in zip(cluster.steps[start:end], cluster.happenings[start:end]):  # noqa: B905
        if _is_shown(cluster, step, happenings):
            lines = list(_lines(step, happenings))
            if lines[_LINE_LIMIT_COUNT:]:
                lines[_LINE_LIMIT_COUNT - 1 : -1] = ["[...]"]
            story.append(f"{step.node}\t" + "\n".join(map(printable, lines)))
    if omitted := story[_STEP_LIMIT_COUNT:]:
        story[_STEP_LIMIT_COUNT:] = [f"[{counted(len(omitted), 'further step')}]"]
    return story


def by_kind(counts: Counter[str]) -> str:
    """List how many messages of each kind were sent."""
    return ", ".join(f"{count:,} {quoted(str(kind))}" for kind, count in counts.most_common(8))


def _is_shown(cluster: SimulatedCluster, step: steps.RunStep, happenings: Sequence[object]) -> bool:
    return bool(happenings) or step.number >= len(cluster.names)


def _number(cluster: SimulatedCluster, position: int) -> int:
    """Return the number in the story of the step at a position, which is counted from 1."""
    pairs = zip(cluster.steps[:position], cluster.happenings, strict=False)
    return sum(_is_shown(cluster, *pair) for pair in pairs)


def _lines(step: steps.RunStep, happenings: Sequence[steps.Happening]) -> Iterator[str]:
    match step.cause:
        case steps.TimerFires(method):
            yield f"timer {method} fires"
        case steps.Reboot() if steps.Restarted not in map(type, happenings[:1]):
            yield "starts"
    for happening in happenings:
        yield from _happened(happening, step.node)


def _happened(happening: steps.Happening, node: str) -> list[str]:
    match happening:
        case steps.Requested(request):
            return [f"a client asks {_text(request)}"]
        case steps.Handled(sender, kind, fields):
            arguments = ", ".join(f"{name}={_text(value)}" for name, value in fields.items())
            message = f"{kind}({shortened(arguments)})"
            return [
                f"gets its own {message}" if sender == node else f"gets {message} from {sender}"
            ]
        case steps.Saved(record, is_synced):
            return [f"saves {shortened(_text(record))}{'' if is_synced else ', without a sync'}"]
        case steps.PowerFailed(record):
            return [f"LOSES POWER before it has saved {shortened(_text(record))}"]
        case steps.Restarted(lost_count):
            loss = f", and has lost {counted(lost_count, 'unsynced record')}" if lost_count else ""
            return [f"RESTARTS{loss}"]
        case steps.Replied(request, reply):
            return [f"REPLIES to {_text(request)}: {_reply_text(reply)}"]
        case steps.PrintedText(data):
            return [f"prints: {line}" for line in data.decode(errors="replace").splitlines()]


def _reply_text(reply: dict[str, Any]) -> str:
    if reply.get("type") == "error":
        code = reply.get("code")
        return (isinstance(code, int) and _REPLIES.get(code)) or f"error {_text(code)}"
    return _text(reply["value"]) if "value" in reply else "ok"


def _text(data: Any) -> str:
    """Format JSON data briefly. A client's request is shown in angle brackets."""
    match data:
        case {"src": _, "body": {"type": "read", "key": key}}:
            return f"<read key {key}>"
        case {"src": _, "body": {"type": "write", "key": key, "value": value}}:
            return f"<write key {key} = {value}>"
        case {"src": _, "body": {"type": "cas", "key": key, "from": old, "to": new}}:
            return f"<cas key {key}, {old} to {new}>"
        case dict():
            return "{" + ", ".join(f"{name}: {_text(data[name])}" for name in data) + "}"
        case list():
            return f"[{', '.join(map(_text, data))}]"
        case _:
            return data if isinstance(data, str) and data else json.dumps(data)


def _stop_sentence(failed: FailedRun, stopped: StoppedServing, *, has_story: bool) -> str:
    cluster = failed.cluster
    cut_off = [name for name in cluster.names if name not in stopped.group]
    network = "no message was lost"
    if cut_off:
        network = f"only {_listed(cut_off)} {'were' if cut_off[1:] else 'was'} cut off"
    symptom = f"{_listed(stopped.silent)} answered no read" if stopped.silent else ""
    later_steps = cluster.steps[len(failed.steps) :]
    causes = (step.cause for step in later_steps)
    arrivals = Counter(cause.kind for cause in causes if isinstance(cause, steps.Envelope))
    return (
        f"{'After the steps below' if has_story else 'From the start'}, {network}. Clients kept "
        f"asking for {cluster.now_s - later_steps[0].at_s:.3g} simulated seconds, but "
        f"{symptom or 'no write succeeded'}. Messages that arrived in that time: "
        f"{by_kind(arrivals) or 'none'}."
    )


def _raised(cluster: SimulatedCluster, error: BaseException, story: list[str]) -> PartResult:
    path, node = cluster.setup.code.path, cluster.steps[-1].node
    frames = traceback.extract_tb(error.__traceback__)
    own = [frame for frame in frames if frame.filename.startswith(f"{path.parent}/")]
    places = [(frame.filename, frame.lineno) for frame in own]
    problem = f"{type(error).__name__}: {shortened(str(error))}".removesuffix(": ")
    outcome, detail = Outcome.BROKEN, f"{type(error).__name__} in your code"
    match error:
        case SyntaxError():
            places.append((error.filename or "", error.lineno))
            outcome, detail, problem = Outcome.UNUSABLE, "a syntax error", f"{error.msg}."
        case NotSimulated():
            outcome, detail = Outcome.UNUSABLE, "the store cannot be simulated"
            problem = (
                f"the store {error}, which this check cannot simulate. Use only `self.io` and "
                f"`print`, or test real processes with {REAL_PROCESSES}."
            )
            story = []
        case EndlessCall():
            detail, story = "a method does not return", story[-1:]
            problem = (
                f"a method of {node} did not return within {CALL_LIMIT_S} s of CPU time. A method "
                "must never wait in a loop, because no message can arrive meanwhile."
            )
        case ProtocolError():
            detail, problem = "an invalid reply", f"{node} {error}"
        case _:
            problem = f"{node} raised {problem}"
    sentence = printable(f"{place(path, places) or path.name}: {problem}")
    calls = [f"{frame.name} (line {frame.lineno})" for frame in own if frame.name != "<module>"]
    hint = printable(f"The calls were {_listed(calls[-_FRAME_LIMIT_COUNT:])}.") if calls[1:] else ""
    return PartResult(outcome, detail, None, sentence, story, hint=hint)


def _listed(words: Sequence[str]) -> str:
    return " and ".join(filter(None, [", ".join(words[:-1]), words[-1]]))
