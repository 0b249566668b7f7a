"""Conversion of a counterexample to a scenario with manual delivery, and to sentences."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from paxos.events.multi.slots import slot_name
from paxos.explorer.multi import replicas
from paxos.explorer.multi.models import KEY, MEMBERS, NEW_DISK, Model
from paxos.explorer.multi.rules import batch_text, command_text, content_text
from paxos.explorer.multi.tables import Move
from paxos.multi_protocol import effects, messages
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.protocol import NodeId, node_name
from paxos.protocols import ProtocolName


class Script:
    """A run, as the steps of a scenario and as one sentence for each input or fault.

    The moves are run once more on real replicas, to find out which messages are pending.
    """

    def __init__(self, moves: Sequence[Move], model: Model, replica_class: type[Replica]) -> None:
        self.steps: list[dict[str, Any]] = []
        self.sentences: list[str] = []
        self._model = model
        self._replica_class = replica_class
        self._disks = dict.fromkeys(MEMBERS, Checkpoint())
        self._old_disk = Checkpoint()
        self._replicas: dict[NodeId, Replica] = {}
        self._sent: list[tuple[NodeId, effects.Received]] = []
        self._delivered: set[int] = set()
        self._written: set[str | None] = set()
        for member in MEMBERS:
            self._start(member, ORIGINAL_DISK)
        # If the core raises an exception, that is the violation, and the run ends there.
        with suppress(Exception):
            for move in moves:
                self._add(move)

    def scenario(self, title: str, variant: str | None) -> dict[str, Any]:
        """Return the scenario in the form in which it is saved."""
        data: dict[str, Any] = {"version": 1, "protocol": ProtocolName.MULTI.value, "title": title}
        data |= {"variant": variant} if variant else {}
        data |= {"settings": dict(self._model.settings)} if self._model.settings else {}
        return data | {
            "manual": True,
            "predict": f"The model is: {self._model.bounds}. Which step goes wrong?",
            "nodes": len(MEMBERS),
            "steps": self.steps,
            "expectations": [],
        }

    def _start(self, node: NodeId, disk_name: str) -> None:
        self._replicas[node] = replicas.started(
            self._replica_class, self._model, node, disk_name, self._disks[node]
        )
        self._replicas[node].apply_marked_slots()

    def _add(self, move: Move) -> None:
        node = move.node
        name = node_name(move.node)
        if move.fault == "new_disk":
            self.steps.append({"new_disk": name})
            self.sentences.append(f"{name} loses its disk, and restarts on a new one")
            self._old_disk, self._disks[node] = self._disks[node], Checkpoint()
            self._start(node, NEW_DISK)
            return
        if move.fault == "restore_disk":
            self.steps += [{"kill": name}, {"restore_disk": name}, {"start": name}]
            self.sentences.append(f"{name} restarts on its old disk")
            self._disks[node] = self._old_disk
            self._start(node, ORIGINAL_DISK)
            return
        self._add_inputs(move)
        if move.fault:
            self.steps += [{"exits" if move.inputs else "kill": name}, {"start": name}]
            when = " before its next write," if move.inputs else ""
            self.sentences.append(f"{name} crashes{when} and restarts")
            self._start(node, self._replicas[node].context.disk)

    def _add_inputs(self, move: Move) -> None:
        node = move.node
        replica = self._replicas[move.node]
        writes_left = move.write_count
        for given, done in replicas.inputs_of(replica, move.inputs, self._model):
            self._add_input(move, given)
            done.extend(replica.step(given))
            writes = [i for i, effect in enumerate(done) if isinstance(effect, effects.Persist)]
            if move.fault and writes_left < len(writes):
                before = done[: writes[writes_left]]
                failpoint = {"node": node_name(node), "point": _failpoint_after(before)}
                self.steps.insert(-1, {"failpoint": failpoint})
                self._carry_out(node, before)
                return
            writes_left -= len(writes)
            self._carry_out(node, done)

    def _add_input(self, move: Move, given: effects.Input) -> None:
        name = node_name(move.node)
        if isinstance(given, effects.Received):
            step = {"deliver": self._selector(move.node, given)}
            sentence = f"{name} ← {node_name(given.source)} {_message_text(given.message)}"
        elif isinstance(given, effects.TimerFired):
            step = {"fire": {"node": name, "timer": str(given.timer)}}
            sentence = f"{name}'s {given.timer} timer fires"
        elif isinstance(given, effects.Campaign):
            step = {"fire": {"node": name, "timer": str(effects.Timer.ELECTION)}}
            sentence = f"{name} starts an election"
        else:
            assert move.request is not None, "the model's only other input is a request"
            command = self._model.command(move.request)
            sentence = f"{name} ← client: {command_text(command)}"
            if command.op == "admit":
                step = {"admit": {"node": command.key, "at": name}}
            elif command.op == "voters":
                step = self._change_step(
                    self._replicas[move.node].learner.store.configuration.epoch, name
                )
            elif command.op == "get":
                step = {"get": {"key": KEY, "at": name}}
            elif command.value in self._written:
                step = {"retry": {"of": command.value, "at": name}}
                sentence = f"{sentence} again"
            else:
                value = command.value
                step = {"put": {"name": value, "key": KEY, "value": value, "at": name}}
                self._written.add(value)
        self.steps.append(step)
        self.sentences.append(sentence)

    def _change_step(self, epoch: int, at: str) -> dict[str, Any]:
        """Return the step that ends an epoch. A model's change only adds nodes, or only removes."""
        old, new = set(self._model.voters(epoch)), set(self._model.voters(epoch + 1))
        nodes = list(map(node_name, sorted(old ^ new)))
        return {"add" if new > old else "remove": {"nodes": nodes, "at": at}}

    def _selector(self, node: NodeId, given: effects.Received) -> dict[str, Any]:
        """Return the fields by which a ``deliver`` step selects exactly this message."""
        copies = [index for index, sent in enumerate(self._sent) if sent == (node, given)]
        position = min(copies, key=self._delivered.__contains__)
        fields = _envelope(node, given)
        again = position in self._delivered
        skip = sum(
            _envelope(*older) == fields and (index in self._delivered) == again
            for index, older in enumerate(self._sent[:position])
        )
        self._delivered.add(position)
        return fields | ({"again": True} if again else {}) | ({"skip": skip} if skip else {})

    def _carry_out(self, node: NodeId, done: Sequence[effects.Effect]) -> None:
        for effect in done:
            if isinstance(effect, effects.Persist):
                self._disks[node] = replicas.written(self._disks[node], effect.record)
            elif isinstance(effect, effects.Send):
                self._sent.append((effect.to, effects.Received(node, effect.message)))
        if outcomes := [text for effect in done for text in _outcomes(effect)]:
            self.sentences[-1] += f"; {', '.join(outcomes)}"


def _failpoint_after(done: Sequence[effects.Effect]) -> str:
    """Return the failpoint that is closest to a crash after these effects and before a write."""
    kinds = [type(e) for e in done if isinstance(e, effects.Persist | effects.Send)]
    if effects.Persist not in kinds:
        return "before_write"
    return "after_sync" if kinds[-1] is effects.Persist else "after_reply"


def _envelope(to: NodeId, given: effects.Received) -> dict[str, Any]:
    message = given.message
    fields: dict[str, Any] = {"kind": messages.KINDS[type(message)]}
    fields |= {"from": node_name(given.source), "to": node_name(to)}
    if hasattr(message, "ballot"):
        fields["ballot"] = str(message.ballot)
    # The slot of a Have or a Forward can be 0, which a scenario cannot name.
    is_named = not isinstance(message, messages.Have | messages.Forward) and message.slot > 0
    return fields | ({"slot": message.slot} if is_named else {})


def _message_text(message: messages.Message) -> str:
    parts = [f"slot {slot_name(message.slot)}"]
    if hasattr(message, "ballot"):
        parts.append(str(message.ballot))
    match message:
        case messages.Promise(accepted=pairs):
            parts += [f"{batch_text(vote.value)} in slot {slot_name(slot)}" for slot, vote in pairs]
        case messages.Accept(value=value, chosen=chosen):
            parts += [batch_text(value), *[f"commits slot {slot_name(chosen)}"] * (chosen > 0)]
        case messages.Nack(promised=promised):
            parts.append(f"promised {promised}")
        case messages.Entries(values=values):
            parts += map(batch_text, values)
        case messages.Forward(commands=commands):
            parts = list(map(command_text, commands))
        case _:
            pass
    return f"{type(message).__name__}({', '.join(parts)})"


def _outcomes(effect: effects.Effect) -> Iterator[str]:
    match effect:
        case effects.Elected():
            yield "leads"
        case effects.Opened(slot, _, value):
            yield f"proposes {batch_text(value)} in slot {slot_name(slot)}"
        case effects.Applied(slot, value):
            yield f"applies {batch_text(value)} in slot {slot_name(slot)}"
        case effects.Installed():
            yield "installs it"
        case effects.Persist(Checkpoint()):
            yield "writes a checkpoint"
        case effects.Answer(_, results):
            for (session, _), result in results:
                is_read = session.startswith("read")
                yield f"replies {content_text(result.revision, result.entry) if is_read else result.status}"
        case _:
            pass
