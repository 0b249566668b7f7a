"""Reconstruction of each node's memory, disk and sent messages at an event of a log.

Memory comes from replaying the logged inputs through the protocol core, so it is known only while
the log conforms to the core (:mod:`paxos.conformance` reports where it does not). The disk comes
from the logged writes and syncs. Which nodes are up comes from the orchestrator's events and from
the nodes' own exit events.

After a crash during a step, the disk is taken from a later restart. Without one, the write is
assumed to have completed.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Final

from paxos import protocol
from paxos.check import replay_setup
from paxos.conformance import NodeReplay, Present, body_of, message_of, replay_of, stored_of
from paxos.events import Event, cluster, event_id_of, messages, node_key
from paxos.events.event_format import NO_BALLOT
from paxos.explorer import Envelope, ProtocolUnderTest
from paxos.explorer import node as nodes
from paxos.explorer.node import DiskState, Ghost, Pair
from paxos.explorer.tables import Start
from paxos.storage import CorruptRecord, DiskFaults, Synced
from paxos.whatif.moment import Moment, WhatIfError

_EVENTS_WITH_MEMBERS: Final = frozenset({"node_started", "run_started"})
_NOTHING_STORED: Final = {"promised": NO_BALLOT, "accepted": None, "round": -1, "learned": None}


@dataclass(frozen=True, slots=True)
class NodeNow:
    """The reconstructed state of one node.

    Attributes:
        name: for example ``n1``.
        status: ``up``, ``paused`` or ``down``.
        start: the node as an initial state for the model checker.
        memory: its complete state in the protocol core; ``None`` while it is down.
        awaited: the effects of its current step that are not yet carried out.
        received: the messages that it has already received.
    """

    name: str
    status: str
    start: Start
    memory: protocol.Instance | None
    awaited: tuple[protocol.Effect, ...]
    received: frozenset[Envelope]

    @property
    def votes(self) -> bool:
        """Return whether it may promise, accept and start ballots; false after a disk loss."""
        return self.start.local.disk.votes and not self.start.local.refused

    @property
    def about_to_send(self) -> tuple[Envelope, ...]:
        """Return the messages that its current step has yet to send."""
        source = node_key(self.name)
        return tuple(
            Envelope(source, effect.to, effect.message)
            for effect in self.start.local.pending
            if isinstance(effect, protocol.Send)
        )


@dataclass(frozen=True, slots=True)
class Now:
    """The reconstructed state of all nodes, in order.

    Attributes:
        under_test: the protocol, with the settings that the instance has in this run.
        values: the values that clients have proposed, in order.
        assumed: sentences that state assumptions about facts that the log does not give.
        uncertainties: sentences that say why the state is unreliable; empty if it is reliable.
    """

    nodes: tuple[NodeNow, ...]
    under_test: ProtocolUnderTest
    values: tuple[str, ...]
    assumed: tuple[str, ...]
    uncertainties: tuple[str, ...]


@dataclass(slots=True)
class _Past:
    """The state that one node's events show, in addition to the state that the replay tracks."""

    replay: NodeReplay
    disk: DiskState = field(default_factory=DiskState)
    # The messages that the node has sent.
    all_sent: list[Envelope] = field(default_factory=list)
    received: set[Envelope] = field(default_factory=set)
    ever_durable: set[Pair] = field(default_factory=set)
    # The Promises received in the current incarnation, by ballot.
    heard: dict[protocol.Ballot, set[protocol.Report]] = field(default_factory=dict)
    # Whether this incarnation has logged its recovered state, and whether it is serving.
    recovered: bool = True
    serves: bool = True
    damage: str = ""
    has_events: bool = False
    votes: bool = True

    def keep(self, cached: protocol.Stored) -> None:
        """Set the state that would survive a kill."""
        self.disk = replace(self.disk, cached=cached)

    def remember(self) -> None:
        """Record the (ballot, value) on disk as accepted, whatever happens to the disk later."""
        self.ever_durable |= nodes.pairs_of(self.disk.durable.accepted)


def accepted_in(sent: Iterable[Envelope]) -> frozenset[Pair]:
    """Return the (ballot, value) pair of each Accepted message in ``sent``."""
    messages = (envelope.message for envelope in sent)
    return frozenset(
        (msg.ballot, msg.value) for msg in messages if isinstance(msg, protocol.Accepted)
    )


def reconstruct(moment: Moment, under_test: ProtocolUnderTest) -> Now:
    """Reconstruct the state of every node.

    Args:
        under_test: the protocol that ran: the correct one, or the run's variant.

    Raises:
        WhatIfError: the members are not n1 to nN, which every model requires.
    """
    if moment.members != tuple(f"n{number}" for number in range(1, len(moment.members) + 1)):
        raise WhatIfError(f"the model checker needs nodes named n1 to nN, not {moment.members}")
    return _Reconstruction(moment, under_test).run()


class _Reconstruction:
    def __init__(self, moment: Moment, under_test: ProtocolUnderTest) -> None:
        self._moment = moment
        self._number = moment.instance
        self._under_test = under_test
        setup = replay_setup(moment.run)
        if setup is not None:
            setup = replace(setup, instances=frozenset({moment.instance}))
        any_disk = under_test.faults != DiskFaults()
        self._pasts = {
            name: _Past(replay_of(name, setup, under_test.roles, any_disk=any_disk))
            for name in moment.members
        }
        for name, past in self._pasts.items():
            past.votes = moment.run is None or not moment.run.begins_without_vote(name)
        self._cluster_state = cluster.all_nodes_up(moment.members)
        self._values: dict[str, None] = {}
        self._assumed: list[str] = []
        # A gap matters even in the log of a node that is down, because the node's sent messages
        # and its disk are reconstructed from that log.
        self._uncertainties = list(moment.missing)

    def run(self) -> Now:
        for event in self._moment.before:
            if event["event"] in _EVENTS_WITH_MEMBERS:
                self._take_members(event)
            if event["event"] in cluster.EVENTS:
                self._cluster_state = cluster.follow(self._cluster_state, event)
                self._take_fault(event)
            past = self._pasts.get(event["node"])
            if past is not None:
                self._take(past, event)
            elif event["event"] == "disk_read" and event["of"] in self._pasts:
                self._pasts[event["of"]].keep(self._read(event))
            if event["event"] in {"propose_received", "propose_invoked"}:
                self._take_request(event)
        states = tuple(self._now(name, past) for name, past in self._pasts.items())
        memories = [node.memory for node in states if node.memory is not None]
        settings = memories[0].config.settings if memories else self._under_test.settings
        under_test = replace(self._under_test, settings=_model_settings(settings))
        assumed = tuple(dict.fromkeys(self._assumed))
        return Now(states, under_test, tuple(self._values), assumed, tuple(self._uncertainties))

    # --- events -----------------------------------------------------------------------

    def _take(self, past: _Past, event: Event) -> None:
        event_type = event["event"]
        past.has_events = True
        past.replay.take(event)
        if event_type == "node_started":
            past.heard.clear()
            past.recovered = False
            past.serves = False
            past.damage = ""
            if past.votes and not event.get("votes", True):
                self._replaced(past)
        elif event_type == "node_ready":
            past.serves = True
            if not past.recovered:
                self._recovered(past, protocol.Stored())
        elif event_type == "power_lost" or (event_type == "failpoint_hit" and event.get("power")):
            past.keep(past.disk.durable)
        elif event_type == "state_persisted":
            self._persisted(past, event)
        elif event.get("instance") == self._number:
            self._take_instance_event(past, event, event_type)

    def _take_instance_event(self, past: _Past, event: Event, event_type: str) -> None:
        if event_type == "state_recovered":
            self._recovered(past, stored_of(body_of(event)))
        elif event_type == "value_learned":
            learned = self._stored({"learned": body_of(event)}).learned
            past.keep(replace(past.disk.cached, learned=learned))
        elif event_type in messages.SENT:
            envelope = self._envelope(event, event["node"], event["to"])
            if envelope is not None:
                past.all_sent.append(envelope)
        elif event_type.endswith("_received") and "source" in event:
            envelope = self._envelope(event, event["source"], event["node"])
            if envelope is not None:
                past.received.add(envelope)
                message = envelope.message
                if isinstance(message, protocol.Promise):
                    report = protocol.Report(envelope.source, message.accepted)
                    past.heard.setdefault(message.ballot, set()).add(report)
            elif event["source"] not in self._pasts:
                self._assumed.append("messages from guests are ignored")

    def _envelope(self, event: Event, source: str, to: str) -> Envelope | None:
        if source not in self._pasts or to not in self._pasts:
            return None
        if event["event"].rpartition("_")[0] in {"learned", "status"}:
            return None
        return Envelope(node_key(source), node_key(to), message_of(body_of(event)))

    def _take_members(self, event: Event) -> None:
        """Mark the state as unreliable if events disagree on the members, and so on the quorum."""
        members = tuple(event["members"])
        if members != self._moment.members:
            self._uncertainties.append(
                f"event {event_id_of(event)} lists the members {', '.join(members)}, "
                f"but the run has {', '.join(self._moment.members)}"
            )

    def _take_request(self, event: Event) -> None:
        if event["instance"] == self._number:
            value = body_of(event)["value"]
            self._values.setdefault(value)

    def _take_fault(self, event: Event) -> None:
        if event["event"] != "fault_applied":
            return
        for name in event["targets"]:
            past = self._pasts.get(name)
            if past is None:
                continue
            if event["fault"] == "power_loss":
                past.keep(past.disk.durable)
            elif event["fault"] == "disk_fault":
                fault = event["detail"].get("fault", "")
                past.damage = fault if fault in {"corrupt", "lose"} else past.damage
                if fault == "recover":
                    self._replaced(past)

    # --- the disk ---------------------------------------------------------------------

    def _persisted(self, past: _Past, event: Event) -> None:
        disk = past.disk
        is_durable = self._under_test.faults.synced is not Synced.CACHED
        cached = disk.cached
        if event["instance"] == self._number:
            body = body_of(event)
            if body["record"] == "round":
                # Ignore a record without a round; the replay reports it as non-conforming.
                cached = replace(cached, round=body.get("round", cached.round))
            elif body["record"] == "acceptor":
                # Another implementation's log may omit ``promised`` if nothing was promised.
                written = self._stored({**body, "learned": None})
                cached = replace(cached, promised=written.promised, accepted=written.accepted)
        # A sync flushes all earlier writes. So even a sync for another instance makes this
        # instance's learned value durable.
        durable = cached if is_durable else disk.durable
        older = disk.older
        if older is not None and durable != disk.durable:
            older = disk.durable
        past.disk = DiskState(durable, cached, older)
        past.remember()

    def _recovered(self, past: _Past, recovered: protocol.Stored) -> None:
        past.recovered = True
        roles = self._under_test.roles
        if (
            roles.recover is not protocol.ROLES.recover
            and roles.recover(past.disk.cached) == recovered
        ):
            # A broken ``recover`` hook logs less than the disk holds, so keep the real state.
            recovered = past.disk.cached
        past.disk = replace(past.disk, durable=recovered, cached=recovered)
        past.remember()

    def _replaced(self, past: _Past) -> None:
        """Replace the disk with a non-voting one; the old disk's acceptance still counts."""
        past.disk = replace(past.disk, durable=past.disk.cached)
        past.remember()
        past.disk = DiskState()
        past.damage = ""
        past.votes = False

    def _read(self, event: Event) -> protocol.Stored:
        """Return the instance's state from a ``disk_read`` event."""
        listed = {item["instance"]: item for item in event["instances"]}
        return self._stored(body_of(listed.get(self._number, {})))

    def _stored(self, fields: Event) -> protocol.Stored:
        return stored_of({"instance": self._number, **_NOTHING_STORED, **fields})

    # --- the node ---------------------------------------------------------------------

    def _now(self, name: str, past: _Past) -> NodeNow:
        view = self._cluster_state["nodes"].get(name, {})
        status = "up" if view.get("status") in {"unseen", None} else view["status"]
        if not past.serves:
            # A node that is still reading its disk counts as down.
            status = "down"
        if not past.has_events:
            self._assumed.append(f"{name} is a new node, because the log has no events from it")
        present = past.replay.present(self._number)
        memory, awaited = self._memory(name, past, present, status)
        if status == "down" and past.votes:
            self._settle_disk(name, past, present)
        if self._under_test.faults.corrupt is CorruptRecord.OLDER and past.disk.older is None:
            past.disk = replace(past.disk, older=past.disk.durable)
        past.disk = replace(past.disk, votes=past.votes)
        local = nodes.as_found(memory, awaited, past.disk, self._ghost(past, memory))
        if past.damage and status == "down":
            damage = nodes.corrupt if past.damage == "corrupt" else nodes.lose_disk
            local = damage(local, self._under_test)
        all_sent = tuple(past.all_sent)
        start = Start(local, tuple(dict.fromkeys(all_sent)), all_sent)
        return NodeNow(name, status, start, memory, awaited, frozenset(past.received))

    def _memory(
        self, name: str, past: _Past, present: Present | None, status: str
    ) -> tuple[protocol.Instance | None, tuple[protocol.Effect, ...]]:
        if status == "down":
            return None, ()
        if present is None:
            if past.has_events:
                self._uncertainties.append(
                    f"events of {name} are missing, so its memory is not known"
                )
            settings = _model_settings(protocol.Settings())
            members = tuple(node_key(member) for member in self._moment.members)
            roles = self._under_test.roles.of_node(votes=past.votes)
            return protocol.Instance.new(self._number, node_key(name), members, settings, roles), ()
        if present.departure is not None:
            where = event_id_of(present.departure.event)
            self._uncertainties.append(
                f"{name} deviates from the protocol core at {where} ({present.departure.sentence})"
            )
        return present.instance, present.awaited

    def _settle_disk(self, name: str, past: _Past, present: Present | None) -> None:
        """Determine what a process that crashed in the middle of a step left on its disk."""
        written = past.disk.cached
        for effect in present.awaited if present is not None else ():
            if isinstance(effect, protocol.Persist):
                written = written.with_record(effect.record)
        if written == past.disk.cached:
            return
        ending = self._cluster_state["nodes"].get(name, {}).get("ended_by")
        if ending == "power_loss":
            return
        later = self._read_later(name)
        if later is None:
            self._assumed.append(
                f"{name} crashed during a step, and its last write reached the disk"
            )
        past.keep(written if later is None else later)

    def _read_later(self, name: str) -> protocol.Stored | None:
        """Return what a later event found on the disk, which reveals its state at the crash."""
        if self._under_test.roles.recover is not protocol.ROLES.recover:
            return None
        for event in self._moment.after:
            if event["event"] == "disk_read" and event["of"] == name:
                return self._read(event)
            if event["node"] != name:
                continue
            if event.get("votes") is False:
                # The disk has been replaced, so later events say nothing about the old one.
                return None
            if event["event"] == "node_ready":
                return protocol.Stored()
            if event["event"] == "state_recovered" and event["instance"] == self._number:
                return stored_of(body_of(event))
        return None

    def _ghost(self, past: _Past, memory: protocol.Instance | None) -> Ghost:
        durable = nodes.pairs_of(past.disk.durable.accepted)
        accepted = frozenset(past.ever_durable - accepted_in(past.all_sent) - durable)
        if memory is None or memory.proposer.phase is not protocol.Phase.PREPARING:
            return Ghost(accepted)
        counted = frozenset(memory.proposer.promises)
        heard = frozenset(past.heard.get(memory.proposer.ballot, ()))
        return Ghost(accepted, unheeded=heard - counted, unheard=counted - heard)


def _model_settings(settings: protocol.Settings) -> protocol.Settings:
    """Return the settings for the model, in which no node starts a ballot without a client."""
    return replace(settings, own_ballots=False)
