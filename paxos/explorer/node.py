"""The state of one node in the model, and its transitions.

A node consists of its memory (the real :class:`paxos.protocol.Instance`), its pending effects and
its disk. Each function takes a :class:`Local` and returns the next one. The functions are pure and
never look at another node. The messages that a node has *sent* are kept separately
(:mod:`paxos.explorer.tables`), because the network is the set of all messages ever sent.

The model omits the following, because no message or record depends on them:

- timers (the model may start a ballot at any time);
- correct replies to clients;
- ``Status`` and ``Learned``, which only start or stop retransmission of ``Learn`` (any message in
  the set can already be delivered repeatedly);
- the state fields that only the items above use.

The correct protocol syncs every record except the learned value. So a power loss differs from a
kill only in that the node may forget what it has learned. Losing a disk and returning as a
non-voting node uses one crash and one disk fault. Forwarded requests need no action, because a
client may contact a proposer at any time, and ballots that a node starts without a client are
omitted.
"""

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, field, fields, replace
from functools import cache
from operator import attrgetter

from paxos import protocol
from paxos.explorer.model import INSTANCE, Model, ProtocolUnderTest
from paxos.protocol.messages import Message
from paxos.storage import CorruptRecord, FailedSync, LostDisk, Synced, TornRecord

Pair = tuple[protocol.Ballot, str]


@dataclass(frozen=True, slots=True)
class DiskState:
    """The contents of a node's disk.

    Attributes:
        durable: what survives a power loss.
        cached: what survives a kill, which includes writes that are not yet synced.
        older: the state that remains if start-up silently skips a corrupt last record. It is kept
            only for the broken variants that skip such a record.
        votes: false if this disk replaces a lost one.
    """

    durable: protocol.Stored = field(default_factory=protocol.Stored)
    cached: protocol.Stored = field(default_factory=protocol.Stored)
    older: protocol.Stored | None = None
    votes: bool = True


@dataclass(frozen=True, slots=True)
class Ghost:
    """Ghost variables: history that the rules need and that no handler can read.

    A *pair* is a ballot with a value.

    Attributes:
        accepted: pairs that were once durable on this node and are no longer on the disk. Pairs
            that were sent in an ``Accepted`` are omitted, because the network records them (see
            ``tables``).
        kept: the last durable state, if a disk fault or a broken storage has since lost it;
            ``None`` if nothing was lost.
        unheeded: Promises for the current ballot that arrived but that the proposer does not count.
        unheard: Promises that the proposer counts but that never arrived for this ballot.
        answered_chosen: pairs reported to clients as chosen, except those that the node has
            learned.
        answered_failed: pairs that the node proposed with a client's value (not a value from a
            Promise), and then reported to that client as failed.
    """

    accepted: frozenset[Pair] = frozenset()
    kept: protocol.Stored | None = None
    unheeded: frozenset[protocol.Report] = frozenset()
    unheard: frozenset[protocol.Report] = frozenset()
    answered_chosen: frozenset[Pair] = frozenset()
    answered_failed: frozenset[Pair] = frozenset()


NO_GHOST = Ghost()


@dataclass(frozen=True, slots=True)
class Local:
    """The state of a node, without the messages that it has sent.

    Attributes:
        memory: ``None`` while the process is down.
        pending: the effects of the last step that are not yet carried out; only ``Persist`` and
            ``Send`` are kept.
        disk: the state that survives the process.
        refused: whether its storage refused to start, after which it stays down.
    """

    memory: protocol.Instance | None
    pending: tuple[protocol.Persist | protocol.Send, ...] = ()
    disk: DiskState = field(default_factory=DiskState)
    ghost: Ghost = NO_GHOST
    refused: bool = False

    def key(self) -> Hashable:
        """Return a key that distinguishes states of one node; it omits the constant config."""
        memory = self.memory
        roles: Hashable = None
        if memory is not None:
            roles = (
                memory.acceptor,
                _without_config(memory.proposer),
                _without_config(memory.learner),
            )
        return roles, self.pending, self.disk, self.ghost, self.refused


def _without_config(role: object) -> Hashable:
    kind: type = type(role)
    return _reader_of(kind)(role)


@cache
def _reader_of(kind: type) -> Callable[[object], Hashable]:
    # Read every field, including any that a broken subclass has added.
    return attrgetter(*(field.name for field in fields(kind) if field.name != "config"))


def pairs_of(*records: protocol.Proposal | protocol.LearnedRecord | None) -> frozenset[Pair]:
    """Return the (ballot, value) pair of each argument that is not ``None``."""
    return frozenset([(record.ballot, record.value) for record in records if record is not None])


def heard(local: Local) -> frozenset[protocol.Report]:
    """Return the Promises that have arrived for the current ballot since it started."""
    if local.memory is None:
        return frozenset()
    counted = frozenset(local.memory.proposer.promises)
    return (counted - local.ghost.unheard) | local.ghost.unheeded


def newborn(model: Model, under_test: ProtocolUnderTest, node_id: protocol.NodeId) -> Local:
    """Return a node that has just been formatted and started."""
    roles = _roles_in(model, under_test)
    return Local(
        protocol.Instance.new(INSTANCE, node_id, model.members, under_test.settings, roles),
        disk=DiskState(
            older=protocol.Stored() if under_test.faults.corrupt is CorruptRecord.OLDER else None
        ),
    )


def as_found(
    memory: protocol.Instance | None,
    awaited: Iterable[protocol.Effect],
    disk: DiskState,
    ghost: Ghost,
) -> Local:
    """Build a node from state that came from outside the model, such as a log.

    Args:
        memory: ``None`` while the node is down.
        awaited: the effects of its last step that are not yet carried out.
    """
    projected = None if memory is None else _projected(memory)
    return _without_idle_ghost(Local(projected, tuple(_modelled_effects(awaited)), disk, ghost))


# Inputs from the network and from clients, for a node that is up and has no pending effects.


def deliver(local: Local, source: protocol.NodeId, message: Message) -> Local:
    """Deliver a message."""
    report = None
    if (
        isinstance(message, protocol.Promise)
        and message.ballot == _idle_memory(local).proposer.ballot
    ):
        report = protocol.Report(source, message.accepted)
    return _step(local, protocol.Received(source, message), report)


def start_ballot(local: Local, value: str | None) -> Local | None:
    """Start a ballot for a client's value, or retry the current one if ``value`` is ``None``.

    Returns:
        ``None`` if the action is not enabled. A client's value starts a ballot only at an idle
        proposer, and only a proposer that is not idle can retry.
    """
    memory = _idle_memory(local)
    phase = memory.proposer.phase
    if memory.learner.learned is not None or (phase is protocol.Phase.IDLE) != (value is not None):
        return None
    if value is not None:
        after = _step(local, protocol.ProposeRequested(INSTANCE, 1, value, 0))
    else:
        # The phase timeout fires, then the back-off ends. Nothing is sent between the two, so they
        # form one action.
        after = local
        if phase in {protocol.Phase.PREPARING, protocol.Phase.ACCEPTING}:
            after = _step(after, _timeout(protocol.Timer.PATIENCE, memory.proposer.ballot.round))
        if after.memory is not None and after.memory.proposer.phase is protocol.Phase.BACKING_OFF:
            after = _step(after, _timeout(protocol.Timer.RETRY, 0))
    has_started = any(
        isinstance(effect, protocol.Send) or isinstance(effect.record, protocol.RoundRecord)
        for effect in after.pending
    )
    return after if has_started else None


def give_up(local: Local) -> Local | None:
    """Time out a client's request after an Accept for its value was sent.

    Returns:
        ``None`` if there is no such client or the reply is not ``failed``, because then nothing
        depends on the timeout.
    """
    memory = _idle_memory(local)
    proposer = memory.proposer
    if proposer.pushing is None or proposer.reported is not None:
        return None
    ballot = proposer.pushing.ballot
    value = proposer.pushing.value
    # The model drops the ``sent`` flag, so restore it: this value has been sent.
    pending = tuple(replace(r, sent=r.value == value) for r in proposer.pending)
    if not any(request.sent for request in pending):
        return None
    with_sent_flags = replace(memory, proposer=replace(proposer, wishes=pending))
    timeout = _timeout(protocol.Timer.GIVE_UP, next(r.request for r in pending if r.sent))
    if not any(
        isinstance(effect, protocol.Answer) and effect.outcome is protocol.Outcome.FAILED
        for effect in with_sent_flags.step(timeout)[1]
    ):
        return None
    after = _step(replace(local, memory=with_sent_flags), timeout)
    failed = after.ghost.answered_failed | {(ballot, value)}
    return replace(after, ghost=replace(after.ghost, answered_failed=failed))


# Carrying out pending effects.


def persist(local: Local, under_test: ProtocolUnderTest, *, fails: bool = False) -> Local:
    """Write and sync the next effect, which must be a record.

    A crash between the write and the sync needs no separate state. A kill there equals a kill
    after the sync, and a power loss there equals a power loss before the write.

    Args:
        local: a node whose next effect is a ``Persist``.
        fails: whether the sync fails. Nothing becomes durable then, and the written pages are
            marked clean, so a later sync does not flush them.
    """
    effect = local.pending[0]
    rest = local.pending[1:]
    assert isinstance(effect, protocol.Persist), f"expected a Persist, not {effect}"
    disk = local.disk
    cached = disk.cached.with_record(effect.record)
    if fails or not effect.sync or under_test.faults.synced is Synced.CACHED:
        return replace(local, pending=rest, disk=replace(disk, cached=cached))
    # A sync also flushes earlier unsynced writes.
    durable = replace(disk.durable, learned=disk.cached.learned).with_record(effect.record)
    older = disk.durable if disk.older is not None else None
    # From now on, a restart must recover the new record, so any lost state no longer matters.
    ghost = replace(local.ghost, kept=None)
    after = replace(
        local, pending=rest, disk=DiskState(durable, cached, older, disk.votes), ghost=ghost
    )
    return _with_ghost(local, after)


def sent(local: Local) -> Local:
    """Remove the next effect, a ``Send``, from the pending effects."""
    assert isinstance(local.pending[0], protocol.Send), f"expected a Send, not {local.pending[0]}"
    pending = local.pending[1:]
    return _without_idle_ghost(Local(local.memory, pending, local.disk, local.ghost, local.refused))


def at_rest(local: Local) -> Local:
    """Return the node without its pending effects."""
    return Local(local.memory, (), local.disk, local.ghost, local.refused)


# Crashes, starts and disk faults.


def kill(local: Local) -> Local:
    """Kill the process: memory is lost, but the page cache survives."""
    return replace(local, memory=None, pending=(), ghost=_without_promise_records(local.ghost))


def power_loss(local: Local) -> Local:
    """Cut the power: memory and unsynced writes are lost."""
    down = kill(local)
    return replace(down, disk=replace(local.disk, cached=local.disk.durable))


def start(
    local: Local, under_test: ProtocolUnderTest, model: Model, node_id: protocol.NodeId
) -> Local:
    """Start a node from its disk. What it reads is made durable before it serves."""
    stored = under_test.roles.recover(local.disk.cached)
    roles = _roles_in(model, under_test).of_node(votes=local.disk.votes)
    memory = protocol.Instance.recovered(
        INSTANCE, node_id, model.members, under_test.settings, stored, roles
    )
    disk = replace(local.disk, durable=local.disk.cached)
    after = _with_ghost(local, replace(local, memory=_projected(memory), disk=disk))
    return replace(after, ghost=replace(after.ghost, kept=None))


def start_as_copy(
    local: Local,
    under_test: ProtocolUnderTest,
    model: Model,
    node_id: protocol.NodeId,
    message: Message,
) -> Local | None:
    """Start a node that lost its disk, using a peer's Promise as its own promise."""
    if not isinstance(message, protocol.Promise):
        return None
    stored = protocol.Stored(promised=message.ballot)
    lost = _lose(local, stored)
    return start(lost, under_test, model, node_id)


def torn_write(local: Local, under_test: ProtocolUnderTest) -> Local | None:
    """Cut the power in the middle of the next write."""
    if not local.pending or not isinstance(local.pending[0], protocol.Persist):
        return None
    down = power_loss(local)
    return _lose(down, protocol.Stored()) if under_test.faults.torn is TornRecord.EMPTY else down


def failed_sync(local: Local, under_test: ProtocolUnderTest) -> Local | None:
    """Fail the sync of the next record."""
    if not local.pending:
        return None
    effect = local.pending[0]
    if not isinstance(effect, protocol.Persist) or not effect.sync:
        return None
    after = persist(local, under_test, fails=True)
    return after if under_test.faults.failed_sync is FailedSync.GOES_ON else kill(after)


def corrupt(local: Local, under_test: ProtocolUnderTest) -> Local:
    """Corrupt the last record of a node that is down."""
    if under_test.faults.corrupt is CorruptRecord.REFUSES:
        return replace(local, refused=True)
    assert local.disk.older is not None, "the disk has no older state to fall back on"
    return _lose(local, local.disk.older)


def lose_disk(local: Local, under_test: ProtocolUnderTest) -> Local:
    """Destroy the disk of a node that is down."""
    if under_test.faults.lost is LostDisk.REFUSES:
        return replace(local, refused=True)
    return _lose(local, protocol.Stored())


def recover(local: Local) -> Local:
    """Replace the disk of a node that is down, which makes it a non-voting node.

    Its earlier acceptances still count towards a choice, but the node is no longer required to
    remember them.
    """
    lost = _lose(local, protocol.Stored())
    return replace(lost, disk=replace(lost.disk, votes=False), ghost=replace(lost.ghost, kept=None))


def _lose(local: Local, remaining: protocol.Stored) -> Local:
    """Reduce the disk to ``remaining``, regardless of what was durable."""
    older = remaining if local.disk.older is not None else None
    after = _with_ghost(
        local, replace(local, disk=DiskState(remaining, remaining, older, local.disk.votes))
    )
    kept = local.ghost.kept or local.disk.durable
    return replace(after, ghost=replace(after.ghost, kept=None if kept == remaining else kept))


# Helpers.


def _roles_in(model: Model, under_test: ProtocolUnderTest) -> protocol.Roles:
    return replace(under_test.roles, quorums=model.quorums) if model.quorums else under_test.roles


def _idle_memory(local: Local) -> protocol.Instance:
    assert local.memory is not None, "a node that is down cannot handle an input"
    assert not local.pending, "a node with pending effects cannot handle an input"
    return local.memory


def _timeout(timer: protocol.Timer, token: int) -> protocol.TimeoutFired:
    return protocol.TimeoutFired(INSTANCE, timer, token, ())


def _step(
    local: Local,
    core_input: protocol.Received | protocol.ProposeRequested | protocol.TimeoutFired,
    report: protocol.Report | None = None,
) -> Local:
    before = _idle_memory(local)
    after, effects = before.step(core_input)
    memory = _projected(after)
    ghost = local.ghost
    proposer = memory.proposer
    pending = tuple(_modelled_effects(effects))
    # Promises received and Promises counted differ only in broken proposers.
    is_same_ballot = proposer.ballot == before.proposer.ballot
    if not _needs_promise_records(memory, pending):
        ghost = _without_promise_records(ghost)
    elif report is not None or not is_same_ballot or proposer.promises != before.proposer.promises:
        arrived = heard(local) if is_same_ballot else frozenset()
        if report is not None:
            arrived |= {report}
        counted = frozenset(proposer.promises)
        ghost = replace(ghost, unheeded=arrived - counted, unheard=counted - arrived)
    answered = [effect.learned for effect in effects if isinstance(effect, protocol.Answer)]
    if answered and (not_learned := pairs_of(*answered) - pairs_of(memory.learner.learned)):
        ghost = replace(ghost, answered_chosen=ghost.answered_chosen | not_learned)
    return Local(memory, pending, local.disk, ghost, local.refused)


def _modelled_effects(
    effects: Iterable[protocol.Effect],
) -> Iterable[protocol.Persist | protocol.Send]:
    for effect in effects:
        if isinstance(effect, protocol.Persist) or (
            isinstance(effect, protocol.Send)
            and not isinstance(effect.message, protocol.Learned | protocol.Status)
        ):
            yield effect


def _projected(instance: protocol.Instance) -> protocol.Instance:
    """Return the instance without the fields that no message or record depends on."""
    proposer = instance.proposer
    learner = instance.learner
    if proposer.attempt > 1 or any(r.sent or r.answered for r in proposer.pending):
        pending = tuple(replace(r, sent=False, answered=False) for r in proposer.pending)
        proposer = replace(proposer, attempt=min(proposer.attempt, 1), wishes=pending)
    if learner.unanswered or learner.ask_ms or learner.own_ballot_planned:
        learner = replace(learner, unanswered=(), ask_ms=0, own_ballot_planned=False)
    if proposer is instance.proposer and learner is instance.learner:
        return instance
    return replace(instance, proposer=proposer, learner=learner)


def _without_promise_records(ghost: Ghost) -> Ghost:
    if ghost.unheeded or ghost.unheard:
        return replace(ghost, unheeded=frozenset(), unheard=frozenset())
    return ghost


def _needs_promise_records(
    memory: protocol.Instance | None, pending: Iterable[protocol.Effect]
) -> bool:
    """Return whether an Accept may still be sent that depends on the Promises that arrived."""
    if memory is not None and memory.proposer.phase is protocol.Phase.PREPARING:
        return True
    return any(
        isinstance(effect, protocol.Send) and isinstance(effect.message, protocol.Accept)
        for effect in pending
    )


def _without_idle_ghost(local: Local) -> Local:
    """Drop the record of Promises once the ballot's first Accept can no longer depend on it."""
    if not local.ghost.unheeded and not local.ghost.unheard:
        return local
    if _needs_promise_records(local.memory, local.pending):
        return local
    return replace(local, ghost=_without_promise_records(local.ghost))


def _with_ghost(before: Local, after: Local) -> Local:
    """Record accepted pairs that were durable before and are no longer on the disk."""
    was, now = before.disk.durable, after.disk.durable
    if was == now:
        return after
    accepted = before.ghost.accepted | pairs_of(was.accepted) - pairs_of(now.accepted)
    return replace(after, ghost=replace(after.ghost, accepted=accepted))
