"""One node of the model, and all that can happen to it.

A node is its memory (the real :class:`paxos.protocol.Instance`), the effects
that it has not carried out yet, and its disk. Each function takes a
:class:`Local` and returns the next one; none changes anything, and none looks
at another node. What the node has *sent* is kept beside it
(:mod:`paxos.explorer.tables`), for the network is the set of all messages
ever sent.

What is left out, because no message and no record depends on it: timers (a
model starts ballots whenever it likes), clients' answers that are true,
``Status`` and ``Learned`` (they only bring on, or stop, that a ``Learn`` is sent
again, and a message of the set can arrive again and again as it is), and the
fields that serve them alone.
"""

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, field, fields, replace
from functools import cache
from operator import attrgetter

from paxos import protocol
from paxos.explorer.model import INSTANCE, Accused, Model
from paxos.protocol.messages import Message
from paxos.storage import CorruptRecord, FailedSync, LostDisk, Synced, TornRecord

Pair = tuple[protocol.Ballot, str]


@dataclass(frozen=True, slots=True)
class DiskState:
    """What a node's disk holds.

    Attributes:
        durable: what a power loss leaves.
        cached: what a kill leaves: the same, with what was not synced yet.
        older: what a storage that heals damage in silence would fall back
            on; kept only where some variant does.
        votes: false for one that has replaced a lost one.
    """

    durable: protocol.Stored = field(default_factory=protocol.Stored)
    cached: protocol.Stored = field(default_factory=protocol.Stored)
    older: protocol.Stored | None = None
    votes: bool = True


@dataclass(frozen=True, slots=True)
class Ghost:
    """What the rules must remember and no handler can read.

    Attributes:
        accepted: pairs that were durable here once and are not on the disk
            any more. (Those that were told in an ``Accepted`` follow from
            that, and are left out: see ``tables``.)
        kept: what was durable last, where a fault of the disk or a broken
            storage has taken it since; ``None`` where the disk still holds it.
        unheeded: Promises of the ballot under way that arrived, and that the
            proposer does not count.
        unheard: what the proposer counts, and no Promise of that ballot said.
        told_chosen: what its clients were told to be chosen, but for what it
            has learned itself.
        told_failed: what it has pushed of its own choice, and told its client
            to have failed.
    """

    accepted: frozenset[Pair] = frozenset()
    kept: protocol.Stored | None = None
    unheeded: frozenset[protocol.Report] = frozenset()
    unheard: frozenset[protocol.Report] = frozenset()
    told_chosen: frozenset[Pair] = frozenset()
    told_failed: frozenset[Pair] = frozenset()


NO_GHOST = Ghost()


@dataclass(frozen=True, slots=True)
class Local:
    """All of a node but what it has sent.

    Attributes:
        memory: ``None`` while its process is down.
        pending: the effects of its last step that are still to be carried
            out; only ``Persist`` and ``Send`` are kept.
        disk: what outlives the process.
        refused: whether its storage refused to start; then it stays down.
    """

    memory: protocol.Instance | None
    pending: tuple[protocol.Persist | protocol.Send, ...] = ()
    disk: DiskState = field(default_factory=DiskState)
    ghost: Ghost = NO_GHOST
    refused: bool = False

    def key(self) -> Hashable:
        """What tells two states of one node apart: all but what is the same in each of them."""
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
    # All fields of the class, whatever a broken one may have added.
    return attrgetter(*(field.name for field in fields(kind) if field.name != "config"))


def pairs_of(*known: protocol.Proposal | protocol.LearnedRecord | None) -> frozenset[Pair]:
    """Ballot and value of each that is there."""
    return frozenset([(one.ballot, one.value) for one in known if one is not None])


def heard(local: Local) -> frozenset[protocol.Report]:
    """The Promises of the ballot under way that arrived since it was begun."""
    if local.memory is None:
        return frozenset()
    counted = frozenset(local.memory.proposer.promises)
    return (counted - local.ghost.unheard) | local.ghost.unheeded


def newborn(model: Model, accused: Accused, node_id: protocol.NodeId) -> Local:
    """A node that was formatted and started, and has done nothing yet."""
    return Local(
        protocol.Instance.new(INSTANCE, node_id, model.members, accused.settings, accused.roles),
        disk=DiskState(
            older=protocol.Stored() if accused.faults.corrupt is CorruptRecord.OLDER else None
        ),
    )


def as_found(
    memory: protocol.Instance | None,
    awaited: Iterable[protocol.Effect],
    disk: DiskState,
    ghost: Ghost,
) -> Local:
    """A node as something else than this model has left it.

    Args:
        memory: ``None`` while it is down.
        awaited: the effects of its last step that it has not carried out yet.
    """
    known = None if memory is None else _projected(memory)
    return _without_idle_ghost(Local(known, tuple(_kept(awaited)), disk, ghost))


# What the network and the clients may do to a node that is up and at rest.


def deliver(local: Local, source: protocol.NodeId, message: Message) -> Local:
    """A message arrives."""
    report = None
    if isinstance(message, protocol.Promise) and message.ballot == _at_rest(local).proposer.ballot:
        report = protocol.Report(source, message.accepted)
    return _step(local, protocol.Received(source, message), report)


def start_ballot(local: Local, value: str | None) -> Local | None:
    """Begin a ballot: for a client's value, or again for the one under way (``None``).

    Returns:
        ``None`` if that cannot be: a client's value begins a ballot only
        where none is under way, and only such a one is begun again.
    """
    memory = _at_rest(local)
    phase = memory.proposer.phase
    if memory.learner.learned is not None or (phase is protocol.Phase.IDLE) != (value is not None):
        return None
    if value is not None:
        after = _step(local, protocol.ProposeRequested(INSTANCE, 1, value, 0))
    else:
        # Patience runs out, then the back-off: nothing can be sent between the
        # two, so they are one action.
        after = local
        if phase in {protocol.Phase.PREPARING, protocol.Phase.ACCEPTING}:
            after = _step(after, _fired(protocol.Timer.PATIENCE, memory.proposer.ballot.round))
        if after.memory is not None and after.memory.proposer.phase is protocol.Phase.BACKING_OFF:
            after = _step(after, _fired(protocol.Timer.RETRY, 0))
    begun = any(
        isinstance(effect, protocol.Send) or isinstance(effect.record, protocol.RoundRecord)
        for effect in after.pending
    )
    return after if begun else None


def give_up(local: Local) -> Local | None:
    """A client's time is up while the value is being pushed that it wished for.

    Returns:
        ``None`` if there is no such client, or it is not told that its value
        failed: then nothing depends on it.
    """
    memory = _at_rest(local)
    proposer = memory.proposer
    if proposer.pushing is None or proposer.reported is not None:
        return None
    ballot, value = proposer.pushing.ballot, proposer.pushing.value
    # The model keeps no note of what was sent for whom: this value was.
    wishes = tuple(replace(wish, sent=wish.value == value) for wish in proposer.wishes)
    if not any(wish.sent for wish in wishes):
        return None
    asked = replace(memory, proposer=replace(proposer, wishes=wishes))
    given = _fired(protocol.Timer.GIVE_UP, next(wish.request for wish in wishes if wish.sent))
    if not any(
        isinstance(effect, protocol.Answer) and effect.outcome is protocol.Outcome.FAILED
        for effect in asked.step(given)[1]
    ):
        return None
    after = _step(replace(local, memory=asked), given)
    failed = after.ghost.told_failed | {(ballot, value)}
    return replace(after, ghost=replace(after.ghost, told_failed=failed))


# What a node does next by itself.


def persist(local: Local, accused: Accused, *, fails: bool = False) -> Local:
    """Write and sync the next effect, a record.

    A crash between write and sync needs no state of its own: a kill there is
    one behind the sync, and a power loss there one before the write.

    Args:
        local: a node whose next effect is a ``Persist``.
        fails: whether the sync fails. Then nothing is durable, and what was
            written counts as clean: a later sync does not bring it to the disk.
    """
    effect, rest = local.pending[0], local.pending[1:]
    assert isinstance(effect, protocol.Persist), f"{effect} is no record"
    disk = local.disk
    cached = disk.cached.with_record(effect.record)
    if fails or not effect.sync or accused.faults.synced is Synced.CACHED:
        return replace(local, pending=rest, disk=replace(disk, cached=cached))
    # A sync takes along what was written without one before.
    durable = replace(disk.durable, learned=disk.cached.learned).with_record(effect.record)
    older = disk.durable if disk.older is not None else None
    # The roles know best what an acceptor has: from here on this binds it.
    ghost = replace(local.ghost, kept=None)
    after = replace(
        local, pending=rest, disk=DiskState(durable, cached, older, disk.votes), ghost=ghost
    )
    return _with_ghost(local, after)


def sent(local: Local) -> Local:
    """Send the next effect."""
    assert isinstance(local.pending[0], protocol.Send), f"{local.pending[0]} is no message"
    pending = local.pending[1:]
    return _without_idle_ghost(Local(local.memory, pending, local.disk, local.ghost, local.refused))


def at_rest(local: Local) -> Local:
    """The same as if nothing were pending."""
    return Local(local.memory, (), local.disk, local.ghost, local.refused)


# Crashes, starts, and faults of the disk.


def kill(local: Local) -> Local:
    """Memory is lost; the page cache outlives the process."""
    return replace(local, memory=None, pending=(), ghost=_forgetful(local.ghost))


def power_loss(local: Local) -> Local:
    """Memory is lost, and so is what was not synced."""
    down = kill(local)
    return replace(down, disk=replace(local.disk, cached=local.disk.durable))


def start(local: Local, accused: Accused, model: Model, node_id: protocol.NodeId) -> Local:
    """A node starts from its disk: what it reads is durable before it serves."""
    stored = accused.roles.recover(local.disk.cached)
    roles = accused.roles.of_node(votes=local.disk.votes)
    memory = protocol.Instance.recovered(
        INSTANCE, node_id, model.members, accused.settings, stored, roles
    )
    disk = replace(local.disk, durable=local.disk.cached)
    after = _with_ghost(local, replace(local, memory=_projected(memory), disk=disk))
    return replace(after, ghost=replace(after.ghost, kept=None))


def start_as_copy(
    local: Local, accused: Accused, model: Model, node_id: protocol.NodeId, message: Message
) -> Local | None:
    """A node that lost its disk takes a promise for its own that a peer once sent."""
    if not isinstance(message, protocol.Promise):
        return None
    stored = protocol.Stored(promised=message.ballot)
    lost = _lose(local, stored)
    return start(lost, accused, model, node_id)


def torn_write(local: Local, accused: Accused) -> Local | None:
    """Power is lost in the middle of the next effect's write."""
    if not local.pending or not isinstance(local.pending[0], protocol.Persist):
        return None
    down = power_loss(local)
    return _lose(down, protocol.Stored()) if accused.faults.torn is TornRecord.EMPTY else down


def failed_sync(local: Local, accused: Accused) -> Local | None:
    """The next effect's sync fails."""
    if not local.pending:
        return None
    effect = local.pending[0]
    if not isinstance(effect, protocol.Persist) or not effect.sync:
        return None
    after = persist(local, accused, fails=True)
    return after if accused.faults.failed_sync is FailedSync.GOES_ON else kill(after)


def corrupt(local: Local, accused: Accused) -> Local:
    """The last record of a node that is down no longer verifies."""
    if accused.faults.corrupt is CorruptRecord.REFUSES:
        return replace(local, refused=True)
    assert local.disk.older is not None, "it keeps what to fall back on"
    return _lose(local, local.disk.older)


def lose_disk(local: Local, accused: Accused) -> Local:
    """The disk of a node that is down is gone."""
    if accused.faults.lost is LostDisk.REFUSES:
        return replace(local, refused=True)
    return _lose(local, protocol.Stored())


def recover(local: Local) -> Local:
    """A node that is down loses its disk, and gets one without a vote.

    What it has accepted still counts, and it is not expected to remember.
    """
    lost = _lose(local, protocol.Stored())
    return replace(lost, disk=replace(lost.disk, votes=False), ghost=replace(lost.ghost, kept=None))


def _lose(local: Local, left: protocol.Stored) -> Local:
    """Only this is left on a disk, whatever was made durable there."""
    older = left if local.disk.older is not None else None
    after = _with_ghost(local, replace(local, disk=DiskState(left, left, older, local.disk.votes)))
    kept = local.ghost.kept or local.disk.durable
    return replace(after, ghost=replace(after.ghost, kept=None if kept == left else kept))


# The parts.


def _at_rest(local: Local) -> protocol.Instance:
    assert local.memory is not None, "a node that is down does nothing"
    assert not local.pending, "a node carries its effects out before it takes an input"
    return local.memory


def _fired(timer: protocol.Timer, token: int) -> protocol.TimeoutFired:
    return protocol.TimeoutFired(INSTANCE, timer, token, ())


def _step(
    local: Local,
    given: protocol.Received | protocol.ProposeRequested | protocol.TimeoutFired,
    report: protocol.Report | None = None,
) -> Local:
    before = _at_rest(local)
    after, effects = before.step(given)
    memory = _projected(after)
    ghost, proposer = local.ghost, memory.proposer
    # What was heard and what is counted differ in broken proposers only.
    is_same_ballot = proposer.ballot == before.proposer.ballot
    if report is not None or not is_same_ballot or proposer.promises != before.proposer.promises:
        known = heard(local) if is_same_ballot else frozenset()
        if report is not None:
            known |= {report}
        counted = frozenset(proposer.promises)
        ghost = replace(ghost, unheeded=known - counted, unheard=counted - known)
    told = [effect.learned for effect in effects if isinstance(effect, protocol.Answer)]
    if told and (untrue := pairs_of(*told) - pairs_of(memory.learner.learned)):
        ghost = replace(ghost, told_chosen=ghost.told_chosen | untrue)
    stepped = Local(memory, tuple(_kept(effects)), local.disk, ghost, local.refused)
    return _without_idle_ghost(stepped)


def _kept(effects: Iterable[protocol.Effect]) -> Iterable[protocol.Persist | protocol.Send]:
    for effect in effects:
        if isinstance(effect, protocol.Persist) or (
            isinstance(effect, protocol.Send)
            and not isinstance(effect.message, protocol.Learned | protocol.Status)
        ):
            yield effect


def _projected(instance: protocol.Instance) -> protocol.Instance:
    """The same, without what no message and no record depends on."""
    proposer, learner = instance.proposer, instance.learner
    if proposer.attempt > 1 or any(wish.sent or wish.answered for wish in proposer.wishes):
        wishes = tuple(replace(wish, sent=False, answered=False) for wish in proposer.wishes)
        proposer = replace(proposer, attempt=min(proposer.attempt, 1), wishes=wishes)
    if learner.unanswered or learner.ask_ms or learner.own_ballot_planned:
        learner = replace(learner, unanswered=(), ask_ms=0, own_ballot_planned=False)
    if proposer is instance.proposer and learner is instance.learner:
        return instance
    return replace(instance, proposer=proposer, learner=learner)


def _forgetful(ghost: Ghost) -> Ghost:
    if ghost.unheeded or ghost.unheard:
        return replace(ghost, unheeded=frozenset(), unheard=frozenset())
    return ghost


def _without_idle_ghost(local: Local) -> Local:
    """Drop what was heard once no first Accept of the ballot can depend on it any more."""
    if not local.ghost.unheeded and not local.ghost.unheard:
        return local
    if local.memory is not None and local.memory.proposer.phase is protocol.Phase.PREPARING:
        return local
    if any(
        isinstance(e, protocol.Send) and isinstance(e.message, protocol.Accept)
        for e in local.pending
    ):
        return local
    return replace(local, ghost=_forgetful(local.ghost))


def _with_ghost(before: Local, after: Local) -> Local:
    """Remember what was durable before and cannot be read off the disk any more."""
    was, now = before.disk.durable, after.disk.durable
    if was == now:
        return after
    accepted = before.ghost.accepted | pairs_of(was.accepted) - pairs_of(now.accepted)
    return replace(after, ghost=replace(after.ghost, accepted=accepted))


Disk = DiskState  # Released under this name.
