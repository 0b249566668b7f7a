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
disk        only on request: a node's disk is replaced, often after it was lost. The attempt
            meets crashes, stalls and interruptions, and is repeated. Old disks return.
amnesia     only on request: a node misses some writes, and one of the nodes that accepted
            them gets a new disk. The two then hear only from each other.
==========  ================================================================================

Throughout a plan, a few percent of the messages may be held back and delivered one at a time,
long after their election has ended or their sender has exited.

Each seed enables only some features and has its own settings, because a mix of everything makes
every particular combination rare (Groce et al., "Swarm Testing", ISSTA 2012).
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Final

from paxos._multi.commands import COMPARED, WRITES
from paxos._multi.messages import KINDS
from paxos.chance import Chance
from paxos.scenario import model as do
from paxos.simulator._fault_generator import FaultGenerator
from paxos.simulator._multi.moves import (
    Action,
    ArmFailpoint,
    AwaitReplacements,
    BeginReplacement,
    ChangeDisk,
    Crash,
    Deliver,
    EarlyTimeout,
    InterruptReplacements,
    Move,
    MultiPlan,
    Request,
    Role,
    Stall,
    StartAll,
    Target,
)

NODE_COUNTS: Final = (3, 3, 4, 5, 5, 5)

_KINDS: Final = tuple(KINDS.values())
_OPS: Final = ("put", "put", "put", "cas", "cas", "delete", "get", "get", "get", "range")
_CALLED: Final = (Role.ANY, Role.ANY, Role.LEADER, Role.OLD_LEADER)
_SAME: Final = Target(Role.SAME)
_STRAGGLERS: Final = "stragglers"
_SETTINGS: Final = {
    "election_timeout_ms": (40, 150, 500, 500, 500),
    "resend_interval_ms": (10, 20, 30),
    "window_slot_count": (1, 2, 2, 4, 8),
    "batch_command_count": (1, 1, 2, 256),
    "message_value_count": (1, 2, 3, 256),
    "checkpoint_slot_count": (1, 2, 3, 5, 500),
}


def make_plan(
    seed: int, node_counts: Sequence[int] = NODE_COUNTS, *, replaces: bool = False
) -> MultiPlan:
    """Generate the plan for a seed, on a cluster of one of these sizes."""
    # Use a separate random stream (`~seed`), because the simulation draws from `seed`.
    chance = Chance(~seed)
    node_count = chance.among(node_counts)
    settings: dict[str, Any] = {name: chance.among(values) for name, values in _SETTINGS.items()}
    moves = _Generator(chance, node_count).plan(replaces=replaces)
    return MultiPlan(seed, node_count, tuple(settings.items()), tuple(moves), replaces)


class _Generator:
    """A generator of one plan's moves."""

    def __init__(self, chance: Chance, node_count: int) -> None:
        self._chance = chance
        self._faults = FaultGenerator(chance, node_count, ("",))
        self._moves: list[Move] = []
        self._name_count = self._waited_us = 0
        self._keys = "abc"[: chance.between(1, 3)]
        self._session_percent = chance.among((30, 70, 100))
        self._external_percent = chance.among((0, 30, 30, 100))
        self._has_stragglers = chance.percent(40)

    def plan(self, *, replaces: bool) -> list[Move]:
        chance = self._chance
        if self._has_stragglers:
            self._add(Stall(_STRAGGLERS, percent=chance.between(1, 8)))
        episodes = [self._usual_faults, self._gap, self._absence, self._rivals]
        if chance.percent(50):
            episodes = [self._rivals]
        for _ in range(chance.between(3, 5)):
            self._requests(1, 2, within_ms=10)
            if replaces and chance.percent(60):
                chance.among((*[self._replacement] * 4, self._amnesia))()
            else:
                chance.among(episodes)()
        return self._moves

    # --- episodes ---------------------------------------------------------------------

    def _usual_faults(self) -> None:
        chance = self._chance
        for _ in range(chance.between(3, 10)):
            for action in self._faults.draw():
                self._add(self._for_multi(action), chance.among((0, 3, 15, 100)))
            self._requests(0, 2, within_ms=3)
        if chance.percent(70):
            self._add(do.Heal(), 100)
            self._add(StartAll())

    def _gap(self) -> None:
        chance, name = self._chance, self._name("gap")
        percent = chance.among((70, 100, 100))
        self._add(Stall(name, ("accept",), percent=percent, only_one_slot=True, drops=True), 40, 20)
        self._requests(2, 5, within_ms=2)
        self._add(self._crash(Role.LEADER, restarts=chance.percent(30)), 15, 3)
        self._add(Deliver(name), 5, 4)
        self._requests(1, 2, within_ms=10)
        self._add(StartAll(), 60)

    def _absence(self) -> None:
        chance, name = self._chance, self._name("absence")
        absent = Target(Role.ANY, chance.word() % 1_000)
        self._add(Stall(name, to=absent, drops=chance.percent(70)), 20)
        if chance.percent(40):
            self._add(Crash(self._crash_verb(), absent, restarts=False))
        self._requests(3, 8, within_ms=12)
        self._add(StartAll(), 30)
        self._add(Deliver(name), 5, 4)
        self._add(EarlyTimeout(absent))
        self._add(self._request(_SAME))
        self._add(EarlyTimeout(_SAME))

    def _rivals(self) -> None:
        chance = self._chance
        self._add(StartAll())
        if chance.percent(70):
            # Force a checkpoint now. A node that restarts later resumes from this checkpoint,
            # just before the first slot that the rivals compete for.
            self._add(_checkpoint_every(1))
            self._requests(1, 1, within_ms=5)
        self._add(_checkpoint_every(chance.among((1, 2, 5, 500, 500))), 100, 60)
        last = [self._stall(Stall(self._name("deposing"), only_deposing=True))]
        stalls = []
        for _ in range(chance.among((1, 1, 2))):
            self._challenge()
            stalls.append(self._hinder_candidate())
            self._requests(0, 1, within_ms=4)
        self._challenge()
        self._wait(100, 20)
        self._requests(1, 3, within_ms=5, roles=(Role.ANY, Role.OLD_LEADER, *[Role.CANDIDATE] * 2))
        for _ in range(chance.among((0, 1, 1, 2))):
            last += self._restart()
        for names in (stalls, last):
            while names:
                self._add(Deliver(names.pop(chance.between(0, len(names) - 1))), 25)
            self._wait(20, 10)

    def _challenge(self) -> None:
        """Make a follower start an election by sending it a write and firing its election timer."""
        # Earlier commands may have started the election timer. Fire it first, so that the second
        # timeout below belongs to this write.
        self._add(EarlyTimeout(self._target(Role.FOLLOWER)), 15, 6)
        request, repeats = self._request(_SAME, "put"), self._chance.percent(80)
        self._add(replace(request, has_session=True, may_repeat=repeats, timeout_ms=2_000))
        self._add(EarlyTimeout(_SAME))

    def _hinder_candidate(self) -> str:
        """Stall a phase of the last candidate's ballot, and return the name of the stall."""
        chance = self._chance
        if chance.percent(70):
            # Delay the Promises to the candidate, and sometimes also the Prepares sent to it.
            kinds = chance.among((("promise",), ("promise", "prepare"), ("promise", "prepare")))
            return self._stall(Stall(self._name("election"), kinds, to=_SAME))
        kind = chance.among(("prepare", "accept", "accept", "commit"))
        percent = chance.among((40, 70, 100))
        return self._stall(Stall(self._name(f"{kind}s"), (kind,), _SAME, percent=percent))

    def _restart(self) -> list[str]:
        """Restart a node, which must then catch up. Return the stalls that delay its catch-up."""
        chance = self._chance
        role = chance.among((*[Role.OLD_LEADER] * 3, Role.ANY))
        self._add(self._crash(role, restarts=True), 20, 5)
        if chance.percent(20):
            return []
        return [self._stall(Stall(self._name("catch-up"), ("entries", "snapshot"), to=_SAME))]

    def _replacement(self) -> None:
        chance, node = self._chance, self._target(Role.ANY)
        if chance.percent(70):
            self._add(do.Heal())
            self._add(StartAll())
        if chance.percent(60):
            self._add(ChangeDisk(chance.among(("lose", "lose", "corrupt", "new_disk")), node), 10)
            self._requests(0, 3, within_ms=5)
        for _ in range(chance.among((1, 1, 2, 3))):
            stalls = [self._hinder_replacement(node)] if chance.percent(40) else []
            self._add(BeginReplacement(node, chance.among((300, 5_000, 5_000))), 10)
            for _ in range(chance.between(0, 4)):
                self._disturb_replacement(node)
            if chance.percent(60):
                self._add(AwaitReplacements(chance.among((100, 2_000))))
            if chance.percent(30):
                # The new disk's vote must survive this, even if it was admitted a moment ago.
                self._add(Crash("power_loss", node, restarts=True))
            for name in stalls:
                self._add(Deliver(name), 30)
            self._add(StartAll(), 20)
        if chance.percent(40):
            self._add(ChangeDisk("restore_disk", node), 10)
            self._add(self._request(node), 5)
            self._add(EarlyTimeout(node))
            self._requests(1, 3, within_ms=10)
            self._add(ChangeDisk("restore_disk", node) if chance.percent(50) else StartAll(), 50)
            self._add(BeginReplacement(node, 5_000), 10)
            self._add(AwaitReplacements(2_000))

    def _hinder_replacement(self, node: Target) -> str:
        """Stall messages that a replacement needs, and return the name of the stall."""
        chance, name = self._chance, self._name("replacement")
        if chance.percent(50):
            return self._stall(Stall(name, ("entries", "snapshot"), to=node))
        kind = chance.among(("forward", "accept", "accepted", "commit"))
        return self._stall(Stall(name, (kind,), percent=chance.among((20, 40, 70))))

    def _disturb_replacement(self, node: Target) -> None:
        """Add one move shortly after the last, so that it falls between a replacement's steps."""
        chance, other = self._chance, self._target(Role.ANY)
        victim = chance.among((node, node, other, self._target(Role.LEADER)))
        point = chance.among(("before_write", "before_sync", "after_sync"))
        kind = chance.among(("", "snapshot", "entries", "commit", "accepted"))
        rarer: tuple[Action, ...] = BeginReplacement(other, 5_000), ChangeDisk("restore_disk", node)
        actions: tuple[Action, ...] = (
            Crash("power_loss", victim, restarts=chance.percent(80)),
            ArmFailpoint(victim, point, kind),
            InterruptReplacements(),
            chance.among(rarer),
            *(self._request(at) for at in (node, other, other)),
        )
        self._add(chance.among(actions), chance.among((1, 5, 20)))

    def _amnesia(self) -> None:
        first = self._chance.word() % 1_000
        absent, forgetful, witness = (Target(Role.ANY, first + offset) for offset in range(3))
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
        self._add(EarlyTimeout(absent))
        self._add(Deliver(silence), 100, 40)
        self._add(BeginReplacement(forgetful, 5_000), 20)
        self._add(AwaitReplacements(2_000))

    # --- single moves -----------------------------------------------------------------

    def _add(self, action: Action, most_ms: int = 0, least_ms: int = 0) -> None:
        chance = self._chance
        after_us = self._waited_us + chance.between(least_ms * 1_000, most_ms * 1_000)
        self._waited_us = 0
        self._moves.append(Move(after_us, action))
        if self._has_stragglers and most_ms and chance.percent(25):
            self._moves.append(Move(0, Deliver(_STRAGGLERS, chance.word() % 1_000)))

    def _wait(self, most_ms: int, least_ms: int) -> None:
        self._waited_us += self._chance.between(least_ms * 1_000, most_ms * 1_000)

    def _stall(self, stall: Stall) -> str:
        self._add(stall)
        return stall.name

    def _requests(
        self, least: int, most: int, *, within_ms: int, roles: Sequence[Role] = _CALLED
    ) -> None:
        for _ in range(self._chance.between(least, most)):
            self._add(self._request(self._target(self._chance.among(roles))), within_ms)

    def _request(self, at: Target, op: str = "") -> Request:
        chance = self._chance
        op = op or chance.among(_OPS)
        writes_value = op == "put" or (op == "cas" and chance.percent(85))
        has_session = op in WRITES and chance.percent(self._session_percent)
        return Request(
            at,
            op,
            chance.among(self._keys),
            value=self._name("v") if writes_value else None,
            compare=chance.among(("value", *COMPARED)) if op == "cas" else None,
            has_session=has_session,
            retry_count=chance.between(0, 3) if has_session else 0,
            # A `command_invoked` event cannot describe a range, so only external clients send one.
            is_external=op == "range" or chance.percent(self._external_percent),
            timeout_ms=chance.among((20, 200, 2_000, 2_000)),
        )

    def _crash(self, role: Role, *, restarts: bool) -> Crash:
        return Crash(self._crash_verb(), self._target(role), restarts)

    def _crash_verb(self) -> str:
        return self._chance.among(("kill", "kill", "power_loss", "power_loss", "stop"))

    def _for_multi(self, action: do.Action) -> do.Action:
        """Adapt a single-decree fault, so that it names a Multi-Paxos message kind."""
        if isinstance(action, do.GateRule) and action.kinds:
            return replace(action, kinds=(self._chance.among(_KINDS),))
        if isinstance(action, do.Failpoint) and action.point != "between_sends":
            kinds = (action.kind, action.kind, "commit", "snapshot")
            return replace(action, kind=self._chance.among(kinds))
        return action

    def _target(self, role: Role) -> Target:
        return Target(role, self._chance.word() % 1_000)

    def _name(self, word: str) -> str:
        self._name_count += 1
        return f"{word}-{self._name_count}"


def _checkpoint_every(slot_count: int) -> do.Configure:
    return do.Configure((("checkpoint_slot_count", slot_count),))
