"""Conversion of a counterexample to a scenario with manual delivery.

The model checker's moves become the steps of ``docs/reference/scenario-format.md``: which node
proposes, which message is delivered, which timer fires, and where a process crashes. The
simulator, real processes and containers all reach the same violation with these steps, and the
log checker confirms it.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

from paxos.events import show
from paxos.explorer import node as nodes
from paxos.explorer.actions import Action, Envelope, Interruption
from paxos.explorer.breadth_first import Move, Trace
from paxos.explorer.model import INSTANCE, Model, ProtocolUnderTest
from paxos.explorer.node import Local
from paxos.explorer.tables import Start, new_starts
from paxos.protocol import Message, NodeId, Persist, Phase, Promise, Send, Timer, node_name
from paxos.protocol.kinds import message_kind
from paxos.recorder import carried_by
from paxos.storage import FailedSync, Synced

INSTANCE_NAME: Final = "fruit"
StepData = dict[str, Any]

_INTERRUPTIONS: Final = ("kill", "power_loss", "fail_sync", "torn_write")
_NODE_ACTIONS: Final = {
    "give_up": nodes.give_up,
    "kill": nodes.kill,
    "power_loss": nodes.power_loss,
    "recover": nodes.recover,
}
_DISK_ACTIONS: Final = {
    "fail_sync": nodes.failed_sync,
    "torn_write": nodes.torn_write,
    "corrupt": nodes.corrupt,
    "lose_disk": nodes.lose_disk,
}
_FAULT_TEXTS: Final = {
    "kill": "{} is killed",
    "power_loss": "{} loses power",
    "start": "{} restarts",
    "fail_sync": "a sync fails at {}",
    "torn_write": "{} loses power during a write",
    "corrupt": "the last record of {} is corrupted",
    "lose_disk": "{} loses its disk",
    "recover": "{} loses its disk and becomes a non-voting node",
}


class NotPlayable(Exception):
    """A move that no scenario step can express. The message names the move and the reason."""


@dataclass(frozen=True, slots=True)
class Turn:
    """A move together with its effects at the node.

    Attributes:
        action: the input. The turn includes all effects of the input, unless ``action.after`` names
            a fault that interrupts them.
        pending: the effects of the step.
    """

    node: NodeId
    action: Action
    before: Local
    pending: tuple[Persist | Send, ...]


def turns(
    trace: Trace, model: Model, under_test: ProtocolUnderTest, starts: Sequence[Start] = ()
) -> list[Turn]:
    """Replay a trace on the real objects, and group each move with its effects.

    If the trace has one move per effect, the effects are attached to the input that caused them.
    This is sound because carrying out an effect earlier disables no later move, and effects that
    the trace left pending may as well be carried out at once.

    Args:
        starts: the initial nodes in order; new nodes by default. Effects that are already pending
            there belong to no turn.
    """
    taken: list[Turn] = []
    starts = starts or new_starts(model, under_test)
    local = {member: starts[member - 1].local for member in model.members}
    # For each node's current step: its index in ``taken``, and how many effects are done.
    current: dict[NodeId, tuple[int, int]] = {}
    sent: dict[NodeId, set[tuple[NodeId, Message]]] = {member: set() for member in model.members}
    for start in starts:
        for envelope in start.sent:
            sent[envelope.source].add((envelope.to, envelope.message))

    def carry_out(member: NodeId, count: int) -> None:
        for _ in range(count):
            effect = local[member].pending[0]
            if isinstance(effect, Send):
                sent[member].add((effect.to, effect.message))
                local[member] = nodes.sent(local[member])
            else:
                local[member] = nodes.persist(local[member], under_test)
            if member in current:
                place, done = current[member]
                current[member] = place, done + 1

    def drop_repeated(member: NodeId) -> None:
        while local[member].pending:
            effect = local[member].pending[0]
            if isinstance(effect, Persist) or (effect.to, effect.message) not in sent[member]:
                break
            carry_out(member, 1)

    if model.whole_steps:
        for member in model.members:
            carry_out(member, len(local[member].pending))
    for move in trace:
        member = move.node
        action = move.action
        before = local[member]
        if action.verb == "effect":
            carry_out(member, 1)
        elif action.verb in _INTERRUPTIONS and before.pending:
            place, done = current[member]
            turn = taken[place]
            interrupted = replace(turn.action, after=Interruption(action.verb, done))
            taken[place] = replace(turn, action=interrupted)
            local[member] = _after_move(before, move, model, under_test)
        else:
            local[member] = _after_move(before, move, model, under_test)
            taken.append(Turn(member, action, before, local[member].pending))
            current[member] = len(taken) - 1, 0
            if action.after is not None:
                carry_out(member, action.after.done_count)
                interruption = Move(member, Action(action.after.verb))
                local[member] = _after_move(local[member], interruption, model, under_test)
            if model.whole_steps:
                carry_out(member, len(local[member].pending))
        drop_repeated(member)
    return taken


def _after_move(local: Local, move: Move, model: Model, under_test: ProtocolUnderTest) -> Local:
    match move.action:
        case Action("start_ballot", value):
            after = nodes.start_ballot(local, value)
        case Action("deliver", envelope=Envelope(source, _, message)):
            after = nodes.deliver(local, source, message)
        case Action("copy", envelope=Envelope(message=message)):
            after = nodes.start_as_copy(local, under_test, model, move.node, message)
        case Action("start"):
            after = nodes.start(local, under_test, model, move.node)
        case Action(verb) if verb in _DISK_ACTIONS:
            after = _DISK_ACTIONS[verb](local, under_test)
        case other:
            after = _NODE_ACTIONS[other.verb](local)
    assert after is not None, f"the trace contains a move that is not enabled: {move}"
    return after


# Scenario steps.


def steps(
    trace: Trace,
    model: Model,
    under_test: ProtocolUnderTest,
    *,
    starts: Sequence[Start] = (),
    received: Iterable[Envelope] = (),
    request_prefix: str = "wish",
    copies: bool = False,
) -> list[StepData]:
    """Return the scenario steps that replay a trace.

    Args:
        starts: the initial nodes in order; new nodes by default.
        received: the messages that were delivered before the trace.
        request_prefix: the prefix for the names of client requests.
        copies: whether to allow the move ``copy``, in which a node starts with a peer's promise.
            The move becomes two steps: a disk loss and a start. A real node copies the highest
            promise of its peers, which may differ from the promise copied in the model, so only
            running the steps shows whether real nodes violate the rule too.

    Raises:
        NotPlayable: a move cannot be expressed as a scenario step.
    """
    step_list: list[StepData] = []
    request_count = 0
    delivered = set(received)
    for turn in turns(trace, model, under_test, starts):
        name = node_name(turn.node)
        interruption = turn.action.after
        if interruption is not None:
            step_list += _steps_before_interruption(turn, name, *interruption)
        match turn.action.verb:
            case "start_ballot" if turn.action.value is not None:
                request_count += 1
                propose = {
                    "name": f"{request_prefix}{request_count}",
                    "at": name,
                    "value": turn.action.value,
                }
                step_list.append({"propose": propose})
            case "start_ballot":
                step_list += _timer_steps(turn, name)
            case "give_up":
                step_list.append({"fire": {"node": name, "timer": str(Timer.GIVE_UP)}})
            case "deliver":
                envelope = turn.action.envelope
                assert envelope is not None, "a deliver move must have a message"
                again = envelope in delivered
                delivered.add(envelope)
                step_list.append({"deliver": described(envelope, again=again)})
            case "kill" | "power_loss" | "start" as verb:
                step_list.append({verb: name})
            case "corrupt":
                step_list.append(disk_fault(name, "corrupt"))
            case "lose_disk":
                step_list.append(disk_fault(name, "lose"))
            case "recover":
                step_list += [disk_fault(name, "lose"), disk_fault(name, "recover")]
            case "copy" if copies:
                step_list += [disk_fault(name, "lose"), {"start": name}]
            case verb:
                raise NotPlayable(f"scenarios have no step for the move `{verb}` at {name}")
        if interruption is not None:
            step_list += _steps_after_interruption(interruption[0], name, under_test)
    return step_list


def disk_fault(name: str, fault: str) -> StepData:
    """Return the step that injects a disk fault at a node."""
    return {"disk_fault": {"node": name, "fault": fault}}


def _timer_steps(turn: Turn, name: str) -> Iterator[StepData]:
    assert turn.before.memory is not None, "a node that is down cannot start a ballot"
    if turn.before.memory.proposer.phase is not Phase.BACKING_OFF:
        yield {"fire": {"node": name, "timer": str(Timer.PATIENCE)}}
    yield {"fire": {"node": name, "timer": str(Timer.RETRY)}}


def described(envelope: Envelope, *, again: bool) -> StepData:
    """Describe a message for a ``deliver`` step; ``again`` marks a repeated delivery."""
    message = envelope.message
    fields: StepData = {
        "kind": message_kind(message),
        "from": node_name(envelope.source),
        "to": node_name(envelope.to),
        **carried_by(message),
    }
    if again:
        fields["again"] = True
    return fields


def _kind(turn: Turn) -> str | None:
    """Return the kind of input that a failpoint must match, or ``None`` for a timer."""
    envelope = turn.action.envelope
    if envelope is None:
        return "propose" if turn.action.value is not None else None
    return message_kind(envelope.message)


def _steps_before_interruption(turn: Turn, name: str, verb: str, done: int) -> Iterator[StepData]:
    """Yield the faults to arm so that a step is interrupted at the same point as in the model."""
    if verb == "fail_sync":
        yield disk_fault(name, "fail_sync")
        return
    if verb == "torn_write":
        torn = turn.pending[done]
        if isinstance(torn, Persist) and not torn.sync:
            raise NotPlayable("a scenario cannot inject a power loss during an unsynced write")
        yield disk_fault(name, "tear")
        point = "before_sync"
    else:
        point = _failpoint_after(turn.pending, done)
    failpoint: StepData = {"node": name, "point": point}
    kind = _kind(turn)
    if kind is not None:
        failpoint["kind"] = kind
    if point == "between_sends":
        send = next(effect for effect in turn.pending[done - 1 :] if isinstance(effect, Send))
        failpoint["kind"] = message_kind(send.message)
    if verb != "kill":
        failpoint["power"] = True
    yield {"failpoint": failpoint}


def _failpoint_after(pending: Sequence[Persist | Send], done: int) -> str:
    """Return the failpoint that triggers after ``done`` effects.

    The exact position among messages of one kind does not matter, because a message that is sent
    and never delivered is equivalent to one that was not sent.
    """
    if done == 0:
        return "before_write"
    rest = pending[done:]
    last = pending[done - 1]
    if isinstance(last, Persist):
        # There is no failpoint after an unsynced record, so crash after the next message instead.
        # That message is sent but never delivered.
        if not last.sync and any(isinstance(effect, Send) for effect in rest):
            return "between_sends"
        return "after_sync" if not any(isinstance(e, Persist) for e in rest) else "between_sends"
    if any(isinstance(effect, Persist) for effect in rest):
        return "after_reply"
    first = isinstance(pending[done - 2], Persist) if done > 1 else True
    return "between_sends" if first and rest else "after_reply"


def _steps_after_interruption(
    verb: str, name: str, under_test: ProtocolUnderTest
) -> Iterator[StepData]:
    if verb != "fail_sync":
        yield {"exits": name}
    elif under_test.faults.failed_sync == "ends":
        yield {"exits": {"node": name, "code": 4}}


def describe_move(move: Move) -> str:
    """Describe a move in words."""
    name = node_name(move.node)
    action = move.action
    envelope = action.envelope
    match action.verb:
        case "start_ballot" if action.value is not None:
            text = f"a client proposes {show('value', action.value)} at {name}, starting a ballot"
        case "start_ballot":
            text = f"{name} abandons its ballot and starts a higher one"
        case "give_up":
            text = f"{name} replies to a client that timed out that its proposal failed"
        case "deliver" | "copy" as verb:
            assert envelope is not None, f"a {verb} move must have a message"
            verb_text = "receives" if verb == "deliver" else "restarts with a copy of"
            text = f"{name} {verb_text} {_message_text(envelope)}"
        case "effect":
            text = f"{name} carries out its next write or send"
        case verb:
            text = _FAULT_TEXTS[verb].format(name)
    if action.after is not None:
        verb, done = action.after
        text += f"; after {done} of the step's effects, {_FAULT_TEXTS[verb].format(name)}"
    return text


def _message_text(envelope: Envelope) -> str:
    """Describe a message, for example ``Accept(1.n1, 'apple') from n1``."""
    message = envelope.message
    arguments = [
        show(field, getattr(message, field))
        for field in ("ballot", "value")
        if hasattr(message, field)
    ]
    text = f"{type(message).__name__}({', '.join(arguments)}) from {node_name(envelope.source)}"
    if isinstance(message, Promise) and (pair := message.accepted) is not None:
        text += f", which reports ({pair.ballot}, {show('value', pair.value)})"
    return text


def scenario(
    trace: Trace, model: Model, under_test: ProtocolUnderTest, *, title: str, breaks: str | None
) -> dict[str, Any]:
    """Return a complete scenario for a trace, in the form in which it is saved.

    Args:
        breaks: the property that the scenario is expected to violate, if any.

    Raises:
        NotPlayable: a move cannot be expressed as a scenario step.
    """
    data: dict[str, Any] = {"version": 1, "title": title}
    if under_test.name:
        data["variant"] = under_test.name
    if breaks is not None:
        data["breaks"] = breaks
    data |= {
        "manual": True,
        "predict": f"The shortest counterexample with {model.bounds}. Which step goes wrong?",
        "nodes": model.nodes,
        **({"quorums": list(model.quorums)} if model.quorums else {}),
        "instances": [INSTANCE_NAME],
        "settings": {"own_ballots": False},
        "steps": [*steps(trace, model, under_test), *false_sync_steps(trace, under_test)],
        "expectations": [],
        "must_happen": [_last_step_fact(turns(trace, model, under_test))],
        "notice": "Every step is needed: no shorter counterexample exists within these bounds.",
    }
    return data


def false_sync_steps(trace: Trace, under_test: ProtocolUnderTest) -> Iterator[StepData]:
    """Yield the extra steps that expose a false sync (one that made nothing durable) in the log.

    The model knows at once that a reply was not durable. A node, and therefore its log, finds out
    only when it restarts after a power loss.
    """
    last = trace[-1]
    if last.action.verb in {"deliver", "effect"}:
        yield from power_cycle_steps(last.node, under_test)


def power_cycle_steps(node: NodeId, under_test: ProtocolUnderTest) -> Iterator[StepData]:
    """Yield a power loss and a restart if the storage can report a false sync, else nothing."""
    faults = under_test.faults
    if faults.synced is Synced.CACHED or faults.failed_sync is FailedSync.GOES_ON:
        yield {"power_loss": node_name(node)}
        yield {"start": node_name(node)}


def _last_step_fact(turns: Sequence[Turn]) -> StepData:
    """Return the ``must_happen`` entry which proves that the run reached its last step."""
    events = [_event_pattern(turn) for turn in turns]
    event = events[-1]
    if events.count(event) > 1:
        event = {**event, "count": events.count(event)}
    return {"fact": "the run reached its last step", "lines": [event]}


def _event_pattern(turn: Turn) -> StepData:
    """Return a pattern for the log event that a turn produces."""
    event: StepData = {"node": node_name(turn.node)}
    envelope = turn.action.envelope
    verb = turn.action.verb
    if envelope is not None:
        event["event"] = f"{message_kind(envelope.message)}_received"
        event["source"] = node_name(envelope.source)
    elif verb == "start_ballot":
        event["event"] = "propose_received" if turn.action.value else "timeout_fired"
    elif verb == "give_up":
        event |= {"event": "timeout_fired", "timer": str(Timer.GIVE_UP)}
    elif verb == "start":
        event["event"] = "node_started"
    else:
        event = {"event": "fault_applied", "targets": [[node_name(turn.node)]]}
    return event


assert INSTANCE == 1, "the model's instance must be 1, the number of a scenario's first instance"
