"""Random fuzz plans for Multi-Paxos.

A plan is a series of episodes. Each has client requests and one kind of trouble:

==========  ================================================================================
faults      the faults of single-decree plans: crashes, failpoints, pauses, cuts, filter
            rules and disk faults
gap         the Accepts of one slot are dropped, later slots go on, and the leader crashes
absence     a node is down or gets no messages while the log grows, then starts an election
rivals      nodes start elections in quick succession. Random phases of each ballot are
            stalled, and deposed leaders do not hear of their successors. The stalls then
            end in random order, between restarts and further requests.
succession  two nodes lead one after the other in the same round, and propose different
            values for a slot. One of them restarts, and at once starts an election.
overtaking  while a candidate waits for its Promises, a third node gets the old leader's
            value chosen. Neither of the first two hears of the higher ballot.
split       the leader and perhaps a second node are cut off silently, and both sides get
            requests, so that nodes accept different values in the same slots
scramble    single moves in random order: stalls of any messages, elections, ties between
            candidates, crashes of nodes by role, and long waits
burst       many requests at once
lock        a client takes a lock and renews its lease, while some node is cut off
txns        many transactions and lease commands, at both ends of a plan that has locks
blackout    all nodes go down, and start again
disk        a node's disk is replaced, often after it was lost. The attempt meets crashes,
            stalls and interruptions, and is repeated. Old disks return.
amnesia     a node misses some writes, and one of the nodes that accepted them gets a new
            disk. The two then hear only from each other.
growth      two nodes are removed, and are added again by a node that is cut off with them
resizing    changes of the voters race with each other, with a stall and with crashes
handover    a leader with a full window hands over to voters that have not heard of its
            ballot. Its Accepts reach them after they have begun to vote in the next epoch.
comeback    a leader is deposed and elected again, and then gets the votes for its old ballot
==========  ================================================================================

The nodes run the pre-vote, which makes rival ballots rare. So the episodes also force elections.

Each seed uses only some of these (see ``swarm``). Throughout a plan, some messages or copies of
them may be kept back, and a stall may keep its messages beyond its episode. They then arrive long
after their election or epoch has ended, or their sender has exited.

Only a plan that reconfigures has growth and resizing. It also changes the voters within other
episodes. Only a plan with short epochs has comeback and, if it reconfigures, handover, so that the
plans of earlier releases stay the same.

Some seeds get a plan of only a few moves instead (see ``short_plans``).
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

from paxos.multi_protocol.limits import Limits
from paxos.multi_protocol.messages import KINDS
from paxos.rng import Rng
from paxos.scenario import model as do
from paxos.simulator.fault_generator import FaultGenerator
from paxos.simulator.multi.lock_workload import LockWorkload
from paxos.simulator.multi.moves import (
    Action,
    ArmFailpoint,
    AwaitReplacements,
    BeginReplacement,
    ChangeDisk,
    ChangeVoters,
    Crash,
    Deliver,
    EarlyTimeout,
    ForceElection,
    InterruptReplacements,
    LastingFaults,
    Move,
    MultiPlan,
    Role,
    Stall,
    StartAll,
    Suspend,
    Target,
)
from paxos.simulator.multi.short_plans import short_plan
from paxos.simulator.multi.swarm import (
    draw_conditions,
    draw_limits,
    draw_settings,
    subset,
    with_short_epochs,
)
from paxos.simulator.multi.workload import Workload

NODE_COUNTS: Final = (3, 3, 4, 5, 5, 5)

_KINDS: Final = tuple(KINDS.values())
_CALLED: Final = (Role.ANY, Role.ANY, Role.LEADER, Role.OLD_LEADER)
_ROLES: Final = (Role.ANY, Role.LEADER, Role.OLD_LEADER, Role.CANDIDATE, Role.FOLLOWER)
_SAME: Final = Target(Role.SAME)
_STRAGGLERS: Final = "stragglers"
_REPLACING_PERCENT: Final = 25
_RECONFIGURING_PERCENT: Final = 70
_SHORT_PERCENT: Final = 25
_MAX_OPEN_STALL_COUNT: Final = 3


def make_plan(
    seed: int,
    node_counts: Sequence[int] = NODE_COUNTS,
    *,
    replaces: bool = False,
    reconfigures: bool = False,
    has_short_epochs: bool = False,
) -> MultiPlan:
    """Generate the plan for a seed, on a cluster of one of these sizes.

    With ``replaces`` the plan replaces disks, and otherwise the seed decides. Every third seed
    also uses transactions, leases and watches. With ``reconfigures`` the voters change. With
    ``has_short_epochs`` a few slots fill an epoch, and the voters change in most seeds.
    """
    # Use a separate random stream (`~seed`), because the simulation draws from `seed`.
    rng = Rng(~seed)
    node_count = rng.among(node_counts)
    replaces |= rng.percent(_REPLACING_PERCENT)
    uses_locks = seed % 3 == 0
    settings = tuple(draw_settings(rng).items())
    limits = draw_limits(rng, uses_locks=uses_locks)
    if has_short_epochs:
        limits = with_short_epochs(rng, limits)
        reconfigures |= rng.percent(_RECONFIGURING_PERCENT)
    generator = _Generator(rng, node_count, limits, uses_locks=uses_locks)
    moves = generator.plan(
        replaces=replaces, reconfigures=reconfigures, has_short_epochs=has_short_epochs
    )
    # Whether a lost disk leaves a majority depends on the voters, so none may stay lost.
    replaces |= reconfigures
    lasting = tuple(_lasting_faults(rng) for _ in range(rng.between(0, 3)))
    conditions = draw_conditions(rng)
    if rng.percent(30):
        lasting += (_lasting_faults_with_rivals(rng),)
    reports_links = rng.percent(60)
    if not replaces and rng.percent(_SHORT_PERCENT):
        moves = short_plan(rng, limits)
        lasting = ()
        # A link that is reported up repairs much of what a short plan can break.
        reports_links = rng.percent(20)
    plan = MultiPlan(
        seed, node_count, settings, tuple(moves), replaces, limits, conditions, lasting
    )
    return replace(plan, reports_links=reports_links, reconfigures=reconfigures)


def _lasting_faults(rng: Rng) -> LastingFaults:
    return LastingFaults(
        down_percent=rng.among((0, 50, 100)),
        cut_percent=rng.among((0, 40, 70, 100)),
        has_slow_disks=rng.percent(10),
        drops_stalled=rng.percent(50),
        quiet_ms=rng.among((0, 50, 3_000)),
        deadline_ms=rng.among((300, 2_000, 300_000, 300_000)),
    )


def _lasting_faults_with_rivals(rng: Rng) -> LastingFaults:
    """Draw faults that leave many nodes running with clients, but without a majority."""
    return replace(
        _lasting_faults(rng),
        down_percent=0,
        cut_percent=rng.among((70, 85, 100)),
        client_percent=rng.among((50, 100)),
    )


class _Generator:
    """A generator of one plan's moves."""

    def __init__(self, rng: Rng, node_count: int, limits: Limits, *, uses_locks: bool) -> None:
        self._rng = rng
        self._node_count = node_count
        self._faults = FaultGenerator(rng, node_count, ("",))
        workload = Workload(rng, limits, uses_locks=uses_locks)
        self._request = workload.request
        self._locks = workload.locks
        self._moves: list[Move] = []
        self._name_count = 0
        self._waited_us = 0
        self._crash_verbs = subset(rng, ("kill", "power_loss", "power_loss", "stop"))
        self._stalled_kinds = subset(rng, _KINDS)
        self._enabled_faults: dict[str, bool] = {}
        self._has_stragglers = rng.percent(60)
        self._overtaking_percent = rng.among((0, 0, 15, 50))
        self._suspended_percent = rng.among((0, 0, 20, 60))
        self._tie_percent = rng.among((0, 0, 50))
        self._change_percent = 0
        # The stalls that still catch messages, and those that only keep their earlier messages.
        self._open_stalls: list[str] = []
        self._suspended_stalls: list[str] = []

    def plan(self, *, replaces: bool, reconfigures: bool, has_short_epochs: bool) -> list[Move]:
        rng = self._rng
        if reconfigures:
            self._change_percent = rng.among((0, 10, 30))
        if self._has_stragglers:
            copies = rng.percent(60)
            percent = rng.between(10, 40) if copies else rng.between(1, 8)
            kinds = rng.among(((), self._stalled_kinds))
            stall = Stall(_STRAGGLERS, kinds, percent=percent, copies=copies)
            self._add(replace(stall, overtaking_percent=self._overtaking_percent))
        races = [self._rivals, self._rivals, self._split, self._scramble, self._succession]
        races += [self._overtaking] * (self._node_count >= 5)
        races += [self._comeback] * has_short_epochs
        changes = [self._growth, self._resizing, self._resizing]
        changes += [self._handover] * has_short_epochs
        others = [self._usual_faults, self._gap, self._absence, self._burst, self._blackout]
        # Most bugs of consensus need a race, so half of the seeds spend all their time on one kind.
        episodes = subset(rng, races + others, 45) if rng.percent(50) else (rng.among(races),)
        if self._locks is not None:
            self._transactions(self._locks)
        for index in range(rng.between(3, 5)):
            self._requests(1, 2, within_ms=10)
            if reconfigures and (index == 0 or rng.percent(40)):
                rng.among(changes)()
            if self._locks is not None:
                self._add(self._locks.watch(self._target(Role.ANY)))
            if self._locks is not None and rng.percent(30):
                self._lock(self._locks)
            elif replaces and rng.percent(60):
                rng.among((*[self._replacement] * 4, self._amnesia))()
            else:
                rng.among(episodes)()
        if self._locks is not None:
            self._transactions(self._locks)
        return self._moves

    # --- episodes ---------------------------------------------------------------------

    def _usual_faults(self) -> None:
        rng = self._rng
        for _ in range(rng.between(3, 10)):
            for action in self._enabled_fault():
                self._add(self._for_multi(action), rng.among((0, 3, 15, 100)))
            self._requests(0, 2, within_ms=3)
        if rng.percent(70):
            self._add(do.Heal(), 100)
            self._add(StartAll())

    def _enabled_fault(self) -> list[do.Action]:
        """Draw a single-decree fault or repair. Return nothing if this seed leaves its kind out."""
        actions = self._faults.draw()
        if not actions or isinstance(actions[0], do.Heal | do.Release):
            return actions
        first = actions[0]
        kind = getattr(first, "verb", "") or getattr(first, "action", type(first).__name__)
        if kind not in self._enabled_faults:
            self._enabled_faults[kind] = kind in {"start", "resume"} or self._rng.percent(65)
        return actions if self._enabled_faults[kind] else []

    def _gap(self) -> None:
        rng = self._rng
        name = self._name("gap")
        percent = rng.among((70, 100, 100))
        self._add(Stall(name, ("accept",), percent=percent, only_one_slot=True, drops=True), 40, 20)
        self._requests(2, 5, within_ms=2)
        self._add(self._crash(Role.LEADER, restarts=rng.percent(30)), 15, 3)
        self._end_stall(name, 5, 4)
        self._requests(1, 2, within_ms=10)
        self._add(StartAll(), 60)

    def _absence(self) -> None:
        rng = self._rng
        name = self._name("absence")
        absent = Target(Role.ANY, rng.word() % 1_000)
        self._stall(Stall(name, to=absent, drops=rng.percent(70)), 20)
        if rng.percent(40):
            self._add(Crash(self._crash_verb(), absent, restarts=False))
        self._requests(3, 8, within_ms=12)
        self._add(StartAll(), 30)
        self._end_stall(name, 5, 4)
        self._add(self._request(absent))
        starts: tuple[Action, ...] = ForceElection(absent), EarlyTimeout(absent)
        self._add(rng.among(starts))

    def _rivals(self) -> None:
        rng = self._rng
        self._add(StartAll())
        if rng.percent(70):
            # Force a checkpoint now. A node that restarts later resumes from this checkpoint,
            # just before the first slot that the rivals compete for.
            self._add(_checkpoint_every(1))
            self._requests(1, 1, within_ms=5)
        self._add(_checkpoint_every(rng.among((1, 2, 5, 500, 500))), 100, 60)
        last = [self._stall(Stall(self._name("deposing"), only_deposing=True))]
        stalls = []
        for _ in range(rng.among((1, 1, 2))):
            (self._tie if rng.percent(self._tie_percent) else self._challenge)()
            stalls.append(self._hinder_candidate())
            self._requests(0, 1, within_ms=4)
        self._challenge()
        self._wait(100, 20)
        self._requests(1, 3, within_ms=5, roles=(Role.ANY, Role.OLD_LEADER, *[Role.CANDIDATE] * 2))
        for _ in range(rng.among((0, 1, 1, 2))):
            last += self._restart()
        for names in (stalls, last):
            while names:
                self._end_stall(self._take(names), 25)
            self._wait(20, 10)

    def _challenge(self) -> None:
        """Make a follower start an election, with a write to propose."""
        self._add(ForceElection(self._target(Role.FOLLOWER)), 15, 6)
        request = self._request(_SAME, "put")
        repeats = self._rng.percent(80)
        self._add(replace(request, has_session=True, may_repeat=repeats, timeout_ms=2_000))

    def _tie(self) -> None:
        """Make nodes start elections before they hear of each other, so their rounds are equal."""
        name = self._stall(Stall(self._name("tie"), ("prepare",)))
        for _ in range(self._rng.between(2, 3)):
            self._challenge()
        self._add(Deliver(name), 5, 3)

    def _hinder_candidate(self) -> str:
        """Stall a phase of the last candidate's ballot, and return the name of the stall."""
        rng = self._rng
        if rng.percent(70):
            # Delay the Promises to the candidate, and sometimes also the Prepares sent to it.
            kinds = rng.among((("promise",), ("promise", "prepare"), ("promise", "prepare")))
            return self._stall(Stall(self._name("election"), kinds, to=_SAME))
        kind = rng.among(("prepare", "accept", "accept", "commit"))
        percent = rng.among((40, 70, 100))
        return self._stall(Stall(self._name(f"{kind}s"), (kind,), _SAME, percent=percent))

    def _restart(self) -> list[str]:
        """Restart a node, which must then catch up. Return the stalls that delay its catch-up."""
        rng = self._rng
        role = rng.among((*[Role.OLD_LEADER] * 3, Role.ANY))
        self._add(self._crash(role, restarts=True), 20, 5)
        if rng.percent(20):
            return []
        return [self._stall(Stall(self._name("catch-up"), ("entries", "snapshot"), to=_SAME))]

    def _restart_as_candidate(self, node: Target) -> None:
        self._add(Crash(self._crash_verb(), node, restarts=True), 10)
        self._add(ForceElection(_SAME))

    def _succession(self) -> None:
        rng = self._rng
        old, first, second, *others = self._all_nodes()
        # After this election, the other two nodes are followers that know the same round.
        self._add(StartAll())
        self._add(ForceElection(old), 40, 20)
        self._wait(80, 40)
        stalls = [
            self._stall(Stall(self._name("votes"), ("accepted",))),
            *self._stall_accepts(first, (old, second, *others)),
        ]
        tie = self._stall(Stall(self._name("tie"), side=(second,)))
        for node in first, second:
            self._add(ForceElection(node))
            self._add(self._request(node, "put"))
        self._wait(60, 30)
        absence = self._stall(Stall(self._name("absence"), side=(first,), drops=True))
        self._add(Deliver(tie))
        self._wait(60, 30)
        self._restart_as_candidate(rng.among((first, first, second)))
        self._add(Deliver(absence))
        self._wait(60, 30)
        while stalls:
            self._end_stall(self._take(stalls), 25)

    def _overtaking(self) -> None:
        old, candidate, *majority = self._all_nodes()
        self._add(StartAll())
        self._add(_checkpoint_every(500))
        self._add(ForceElection(old), 40, 20)
        self._wait(150, 80)
        last = [self._stall(Stall(self._name("deposing"), only_deposing=True))]
        accepts = self._stall_accepts(old, majority)
        self._add(self._request(majority[0], "put"))
        election = self._stall(Stall(self._name("election"), ("promise", "prepare"), to=candidate))
        self._add(ForceElection(candidate), 25, 10)
        self._add(ForceElection(majority[0]), 25, 10)
        self._add(self._request(candidate, "put"))
        self._wait(50, 25)
        for name in accepts:
            self._add(Deliver(name))
        self._add(EarlyTimeout(old, "resend"), 25, 10)
        last += self._restart()
        for name in election, *last:
            self._end_stall(name, 30, 15)

    def _comeback(self) -> None:
        rng = self._rng
        leader, rival, *_ = self._all_nodes()
        self._add(StartAll())
        self._add(ForceElection(leader), 40, 20)
        self._wait(80, 40)
        votes = self._stall(Stall(self._name("votes"), ("accepted",), to=leader))
        for _ in range(rng.between(1, 3)):
            self._add(self._request(leader, "put"), 5)
        self._wait(50, 25)
        accepts = Stall(self._name("accepts"), ("accept",), percent=rng.among((70, 100)))
        self._stall(accepts)
        self._add(ForceElection(rival))
        if rng.percent(30):
            self._restart_as_candidate(leader)
        self._add(ForceElection(leader), 50, 25)
        self._end_stall(votes, 80, 40)
        self._end_stall(accepts.name, 50, 10)

    def _split(self) -> None:
        rng = self._rng
        self._add(StartAll())
        self._wait(40, 10)
        name = self._stall(Stall(self._name("split"), side=self._side(), drops=rng.percent(70)))
        self._requests(1, 3, within_ms=3, roles=(Role.LEADER,))
        self._challenge()
        self._wait(60, 10)
        self._requests(0, 3, within_ms=5)
        self._end_stall(name, 30)

    def _side(self) -> tuple[Target, ...]:
        second = self._target(Role.ANY)
        is_pair = self._node_count > 3 and self._rng.percent(50)
        return self._target(Role.LEADER), *[second] * is_pair

    def _scramble(self) -> None:
        rng = self._rng

        def some_node() -> Target:
            return self._target(rng.among(_ROLES))

        kinds: Sequence[Callable[[], None]] = (
            self._stall_anything,
            self._stall_anything,
            self._challenge,
            self._challenge,
            self._tie,
            lambda: self._add(ForceElection(some_node()), 10),
            lambda: self._restart_as_candidate(some_node()),
            lambda: self._add(EarlyTimeout(some_node(), rng.among(("election", "resend"))), 10),
            lambda: self._add(self._crash(rng.among(_ROLES), restarts=rng.percent(85)), 10),
            lambda: self._add(self._failpoint(some_node()), 5),
            lambda: self._wait(rng.among((50, 50, 1_000)), 10),
        )
        enabled: Sequence[Callable[[], None]] = (
            *subset(rng, kinds, 70),
            *[lambda: self._requests(1, 2, within_ms=8)] * 2,
        )
        for _ in range(rng.between(6, 16)):
            rng.among(enabled)()
            if self._open_stalls and rng.percent(20):
                self._end_stall(self._take(self._open_stalls), 10)
        self._add(StartAll(), 20)

    def _stall_anything(self) -> None:
        """Stall or lose a random class of messages, perhaps until a later episode."""
        rng = self._rng
        if len(self._open_stalls) == _MAX_OPEN_STALL_COUNT:
            self._end_stall(self._open_stalls.pop(0), 5)
        source, to = (
            self._target(rng.among(_ROLES)) if rng.percent(45) else None for _ in range(2)
        )
        stall = Stall(
            self._name("stall"),
            () if (source or to) and rng.percent(50) else subset(rng, self._stalled_kinds),
            source,
            to,
            percent=rng.among((30, 60, 100, 100)),
            drops=rng.percent(30),
        )
        if rng.percent(20):
            stall = replace(stall, kinds=(), to=None, only_own=True)
        elif rng.percent(25):
            stall = replace(stall, source=None, to=None, side=self._side())
        self._open_stalls.append(self._stall(stall))

    def _burst(self) -> None:
        self._requests(5, 14, within_ms=self._rng.among((0, 1, 8)))
        self._wait(60, 0)

    def _lock(self, locks: LockWorkload) -> None:
        rng = self._rng
        lease = locks.lease()
        holder = self._target(Role.ANY)
        self._add(StartAll())
        self._add(self._request(holder, "grant", lease=lease), 20)
        self._add(self._request(holder, "txn", txn=locks.locking(lease)), 100, 30)
        side = (self._target(rng.among(_ROLES)),)
        name = self._stall(Stall(self._name("absence"), side=side, drops=rng.percent(60)), 200)
        for _ in range(rng.between(2, 7)):
            # The longest of these pauses let the lease expire, or race with its expiry.
            self._wait(rng.among((900, 900, 900, 3_500)), 500)
            self._add(
                self._request(rng.among((holder, self._target(Role.LEADER))), "renew", lease=lease)
            )
            self._requests(0, 1, within_ms=10)
        self._end_stall(name, 300)

    def _transactions(self, locks: LockWorkload) -> None:
        self._add(StartAll())
        self._add(locks.watch(self._target(Role.ANY)))
        for _ in range(4):
            self._add(self._request(self._target(Role.LEADER), "grant"), 40, 20)
            # Requests that arrive together share slots, which keeps the log short.
            for _ in range(7):
                op = self._rng.among((*["txn"] * 12, *["query"] * 3, "renew", "revoke", "leases"))
                self._add(self._request(self._target(Role.SAME), op))

    def _blackout(self) -> None:
        rng = self._rng
        self._requests(1, 6, within_ms=6)
        for index in range(self._node_count):
            self._add(Crash(self._crash_verb(), Target(Role.ANY, index), restarts=False), 2)
        self._add(StartAll(), 20)
        self._requests(1, 2, within_ms=10)
        self._wait(rng.among((5, 100)), 0)

    def _replacement(self) -> None:
        rng = self._rng
        node = self._target(Role.ANY)
        if rng.percent(70):
            self._add(do.Heal())
            self._add(StartAll())
        if rng.percent(60):
            self._add(ChangeDisk(rng.among(("lose", "lose", "corrupt", "new_disk")), node), 10)
            self._requests(0, 3, within_ms=5)
        for _ in range(rng.among((1, 1, 2, 3))):
            stalls = [self._hinder_replacement(node)] if rng.percent(50) else []
            self._add(BeginReplacement(node, rng.among((300, 5_000, 5_000))), 10)
            for _ in range(rng.between(0, 4)):
                self._disturb_replacement(node)
            if rng.percent(60):
                self._add(AwaitReplacements(rng.among((100, 2_000))))
            if rng.percent(30):
                # The new disk's vote must survive this, even if it was admitted a moment ago.
                self._add(Crash("power_loss", node, restarts=True))
            for name in stalls:
                self._end_stall(name, 30)
            self._add(StartAll(), 20)
        if rng.percent(40):
            self._add(ChangeDisk("restore_disk", node), 10)
            self._add(self._request(node), 5)
            self._add(ForceElection(node))
            self._requests(1, 3, within_ms=10)
            self._add(ChangeDisk("restore_disk", node) if rng.percent(50) else StartAll(), 50)
            self._add(BeginReplacement(node, 5_000), 10)
            self._add(AwaitReplacements(2_000))

    def _hinder_replacement(self, node: Target) -> str:
        """Stall messages that a replacement needs, and return the name of the stall."""
        rng = self._rng
        name = self._name("replacement")
        if rng.percent(50):
            return self._stall(Stall(name, ("entries", "snapshot"), to=node))
        kind = rng.among(("forward", "accept", "accepted", "commit"))
        return self._stall(Stall(name, (kind,), percent=rng.among((20, 40, 70))))

    def _disturb_replacement(self, node: Target) -> None:
        """Add one move shortly after the last, so that it falls between a replacement's steps."""
        rng = self._rng
        other = self._target(Role.ANY)
        victim = rng.among((node, node, other, self._target(Role.LEADER)))
        rarer: tuple[Action, ...] = BeginReplacement(other, 5_000), ChangeDisk("restore_disk", node)
        actions: tuple[Action, ...] = (
            Crash("power_loss", victim, restarts=rng.percent(80)),
            self._failpoint(victim),
            InterruptReplacements(),
            rng.among(rarer),
            *(self._request(target) for target in (node, other, other)),
        )
        self._add(rng.among(actions), rng.among((1, 5, 20)))

    def _amnesia(self) -> None:
        absent, forgetful, witness, *_ = self._all_nodes()
        self._add(do.Heal())
        self._add(StartAll())
        missed = self._stall(Stall(self._name("missed"), to=absent, drops=True))
        self._add(self._request(witness, "put"), 5)
        self._requests(0, 2, within_ms=5)
        self._wait(100, 40)
        silence = self._stall(Stall(self._name("silence"), source=witness, drops=True))
        self._add(ChangeDisk("new_disk", forgetful))
        self._add(Deliver(missed))
        self._add(self._request(absent, "put"), 5)
        self._add(ForceElection(absent))
        self._add(Deliver(silence), 100, 40)
        self._add(BeginReplacement(forgetful, 5_000), 20)
        self._add(AwaitReplacements(2_000))

    def _growth(self) -> None:
        rng = self._rng
        first, second, voter, *_ = self._all_nodes()
        spares = first, second
        self._add(StartAll())
        self._add(ChangeVoters(voter, removed=spares), 20)
        self._wait(200, 100)
        self._add(ForceElection(voter))
        self._requests(1, 2, within_ms=40)
        split = Stall(self._name("growth"), side=(voter, *spares), drops=rng.percent(50))
        self._stall(split, 60)
        for at in rng.among(((voter,), (voter, *spares))):
            self._add(ChangeVoters(at, added=spares))
        self._add(self._request(voter, "put"), 10)
        self._challenge()
        self._requests(1, 3, within_ms=30)
        self._end_stall(split.name, 100, 20)

    def _resizing(self) -> None:
        rng = self._rng
        self._stall_anything()
        for _ in range(rng.between(1, 4)):
            self._change_voters(rng.among((0, 10, 100)))
            if rng.percent(30):
                self._add(self._crash(rng.among(_ROLES), restarts=rng.percent(70)), 15)
            self._requests(0, 2, within_ms=20)
        self._end_stall(self._open_stalls.pop(), 100)
        self._add(StartAll(), 20)

    def _handover(self) -> None:
        rng = self._rng
        nodes = self._all_nodes()
        heir_count = rng.between(1, (len(nodes) - 1) // 2)
        heirs = tuple(nodes[:heir_count])
        old_voters = tuple(nodes[heir_count:])
        leader = old_voters[-1]
        self._add(StartAll())
        self._add(do.Configure((("window_slot_count", rng.among((4, 8, 8))),)))
        # The heirs can still catch up, because Entries and Snapshots name no ballot.
        with_ballots = "prepare", "accept", "commit", "nack", "route"
        late = self._stall(Stall(self._name("ballots"), with_ballots, side=heirs), 40)
        # Two elections raise the old ballot above the first ballot of an heir.
        for candidate in old_voters[-2:]:
            self._add(ForceElection(candidate))
            self._wait(80, 40)
        votes = self._stall(Stall(self._name("votes"), ("accepted",)))
        self._add(ChangeVoters(leader, added=heirs, removed=old_voters))
        for _ in range(rng.between(3, 8)):
            self._add(self._request(leader, "put"), 10, 3)
        self._add(Deliver(votes), 30, 10)
        self._wait(80, 40)
        for heir in heirs:
            # A node that restarts asks its peers for the slots that it has missed.
            self._add(Crash(self._crash_verb(), heir, restarts=True))
        self._wait(150, 80)
        votes = self._stall(Stall(self._name("votes"), ("accepted",)))
        self._add(ForceElection(heirs[0]))
        self._add(self._request(heirs[0], "put"))
        self._end_stall(late, 100, 50)
        self._end_stall(votes, 60, 30)

    # --- single moves -----------------------------------------------------------------

    def _change_voters(self, most_ms: int) -> None:
        """Add and remove up to three nodes each, so that the new list may share none with the old."""
        rng = self._rng
        added = self._all_nodes()[: rng.between(0, 3)]
        removed = self._all_nodes()[: rng.between(0, 2)]
        removed += [self._target(Role.LEADER)] * rng.percent(25)
        at = self._target(rng.among(_CALLED))
        self._add(ChangeVoters(at, tuple(added), tuple(removed)), most_ms)

    def _add(self, action: Action, most_ms: int = 0, least_ms: int = 0) -> None:
        rng = self._rng
        after_us = self._waited_us + rng.between(least_ms * 1_000, most_ms * 1_000)
        self._waited_us = 0
        self._moves.append(Move(after_us, action))
        if self._has_stragglers and most_ms and rng.percent(25):
            self._moves.append(Move(0, Deliver(_STRAGGLERS, rng.word() % 1_000)))
        if self._suspended_stalls and most_ms and rng.percent(6):
            self._moves.append(Move(0, Deliver(self._take(self._suspended_stalls))))

    def _wait(self, most_ms: int, least_ms: int) -> None:
        self._waited_us += self._rng.between(least_ms * 1_000, most_ms * 1_000)

    def _stall(self, stall: Stall, most_ms: int = 0) -> str:
        self._add(stall, most_ms)
        return stall.name

    def _stall_accepts(self, source: Target, receivers: Sequence[Target]) -> list[str]:
        stalls = (Stall(self._name("accepts"), ("accept",), source, to) for to in receivers)
        return [self._stall(stall) for stall in stalls]

    def _end_stall(self, name: str, most_ms: int, least_ms: int = 0) -> None:
        """Let new messages pass a stall. Deliver its messages now, or at some later move."""
        if self._rng.percent(self._suspended_percent):
            self._add(Suspend(name, self._overtaking_percent), most_ms, least_ms)
            self._suspended_stalls.append(name)
        else:
            self._add(Deliver(name), most_ms, least_ms)

    def _take(self, names: list[str]) -> str:
        return names.pop(self._rng.between(0, len(names) - 1))

    def _failpoint(self, at: Target) -> ArmFailpoint:
        point = self._rng.among(("before_write", "before_sync", "after_sync"))
        kinds = "", "prepare", "accept", "accepted", "commit", "entries", "snapshot"
        return ArmFailpoint(at, point, self._rng.among(kinds))

    def _requests(
        self, least: int, most: int, *, within_ms: int, roles: Sequence[Role] = _CALLED
    ) -> None:
        for _ in range(self._rng.between(least, most)):
            self._add(self._request(self._target(self._rng.among(roles))), within_ms)
            # Without changes nothing is drawn here, because that would alter every seed's plan.
            if self._change_percent and self._rng.percent(self._change_percent):
                self._change_voters(within_ms)

    def _crash(self, role: Role, *, restarts: bool) -> Crash:
        return Crash(self._crash_verb(), self._target(role), restarts)

    def _crash_verb(self) -> str:
        return self._rng.among(self._crash_verbs)

    def _for_multi(self, action: do.Action) -> do.Action:
        """Adapt a single-decree fault, so that it names a Multi-Paxos message kind."""
        if isinstance(action, do.GateRule) and action.kinds:
            return replace(action, kinds=(self._rng.among(_KINDS),))
        if isinstance(action, do.Failpoint) and action.point != "between_sends":
            kinds = (action.kind, action.kind, "commit", "snapshot")
            return replace(action, kind=self._rng.among(kinds))
        return action

    def _target(self, role: Role) -> Target:
        return Target(role, self._rng.word() % 1_000)

    def _all_nodes(self) -> list[Target]:
        """Return all nodes, from a random one on. A cluster of fewer than three repeats some."""
        first = self._rng.word() % 1_000
        return [Target(Role.ANY, first + offset) for offset in range(max(3, self._node_count))]

    def _name(self, word: str) -> str:
        self._name_count += 1
        return f"{word}-{self._name_count}"


def _checkpoint_every(slot_count: int) -> do.Configure:
    return do.Configure((("checkpoint_slot_count", slot_count),))
