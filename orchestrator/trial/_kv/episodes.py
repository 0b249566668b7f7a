"""The fault episodes. Each injects a fault, waits until the store works despite it, and repairs it.

A fault lasts until the other nodes have answered a request, so it adapts to the program's own
timeouts. Most faults are aimed at the leader, which is taken to be the busiest sender.
"""

import itertools
import random
import time
from collections.abc import Callable, Sequence
from typing import Any, Final

from orchestrator.trial._kv.cluster import Cluster, Workload
from paxos.checker._registers import History, Operation, check_history

ANSWER_LIMIT_S: Final = 20.0
"""The longest wait for the store to serve a request."""
START_LIMIT_S: Final = 30.0
_STUCK_AFTER_S: Final = 1.0
_CHECK_EVERY_S: Final = 1.0
SETTLE_S: Final = 0.3
_DELAY_S: Final = 0.002
_BURST_COUNT: Final = 15
_FINAL_KEY_COUNT: Final = 20


class Silence(Exception):
    """The store did not answer in time. That is no failure, because it may only be slow.

    Attributes:
        advice: sentences with what else is known.
        node: the name of the node whose stderr may explain it, if there is one.
    """

    def __init__(self, what: str, advice: str, node: str = "") -> None:
        super().__init__(what)
        self.advice = advice
        self.node = node


class Violated(Exception):
    """The history is not linearizable, so there is no point in going on."""


class Episodes:
    """The episodes on one cluster. They may raise :class:`Silence` or :class:`Violated`.

    Attributes:
        lost_files: the files in which a power loss has undone a write.
        fault_count: the number of faults that the store has worked through.
        has_restarted: whether a node was killed, and so has to restart from its disk.
        is_like_paxos: whether a node that had missed a write was seen to act on a vote.
    """

    def __init__(self, cluster: Cluster, seed: int, deadline: float, *, restarts: bool) -> None:
        self.lost_files: set[str] = set()
        self.fault_count = 0
        self.has_restarted = self.is_like_paxos = False
        self._restarts = restarts
        self._cluster = cluster
        self._names = cluster.names
        # The faults have their own generator, so that their choice does not depend on timing.
        self._rng = random.Random(seed)  # noqa: S311
        self._deadline = deadline
        self._new_keys = itertools.count(1)
        self._keys = [next(self._new_keys), next(self._new_keys)]
        self._used_keys = list(self._keys)
        self._checked_count = 0

    def begin(self) -> None:
        """Start the nodes, and wait until the store serves reads and writes."""
        self._start(self._names)
        # A read before the first write shows whether the store starts empty. It may get no
        # answer, because there is no leader yet, or because the leader serves no read until it
        # has committed a write. Then it is repeated after a write to another key.
        has_read = self._succeeded(lambda one: one.f == "read" and one.has_seen)
        self._cluster.workload = Workload(self._keys, read_only=self._names)
        if not self._cluster.run(1, has_read):
            self._cluster.workload = Workload(self._keys, diverted_to=next(self._new_keys))
            self._await_write("even without faults")
            self._cluster.run(1, has_read)
        self._cluster.workload = Workload(self._keys)
        self._await_write("even without faults")
        self._await_read("even without faults")

    def play(self, episode: "Episode") -> None:
        """Run an episode on a healthy cluster, and then check what the store still holds."""
        self._cluster.network.delay_s = 0 if episode is Episodes.quiet else _DELAY_S
        self._await_write("between faults")
        self._cluster.run(SETTLE_S)
        episode(self)
        self._heal()
        self._audit("even without faults" if episode is Episodes.quiet else "after the repair")
        self._check()
        self.fault_count += 1
        # New keys keep the search for a linearization small.
        self._keys = [self._keys[1], next(self._new_keys)]
        self._used_keys.append(self._keys[1])
        self._cluster.workload = Workload(self._keys)

    def play_extra(self, episode: "Episode") -> None:
        """Run an episode that the part does not need in order to pass."""
        self.play(episode)

    def finish(self) -> None:
        """Read recent keys once more, because a later fault may have destroyed their values."""
        self._read_everywhere(self._used_keys[-_FINAL_KEY_COUNT:])
        self._cluster.watch()

    def quiet(self) -> None:
        """Inject no fault."""
        self._cluster.run(SETTLE_S)

    def isolate_leader(self) -> None:
        """Cut the leader off, and keep reading from it while the other side writes."""
        # Some leaders refuse reads while a write is open, so let the open writes finish.
        self._cluster.workload.read_only = self._names
        self._cluster.run(SETTLE_S)
        minority = self._isolate(self._leader())
        self._cluster.workload.read_only = minority
        self._await_write("during a partition", but=minority)
        self._cluster.run(SETTLE_S)

    def swap_leaders(self) -> None:
        """Cut the leader off, and bring it back just as its successor is cut off."""
        old = self._leader()
        minority = self._isolate(old)
        self._cluster.workload.read_only = minority
        # These writes get a key of their own, because an unanswered write can excuse a lost one.
        self._used_keys.append(key := next(self._new_keys))
        for _ in range(_BURST_COUNT):
            self._cluster.request(old, "write", key)
        self._await_write("during a partition", but=minority)
        self._cluster.run(0.05)
        minority = self._isolate(self._leader(but=minority), but=minority)
        self._audit("during a partition", but=minority)
        self._read_everywhere([key])

    def deafen_leader(self) -> None:
        """Let the leader's writes spread without it hearing of that, and then cut it off."""
        leader = self._leader()
        self._cluster.network.cut = {(name, leader) for name in self._others([leader])}
        self._cluster.note(f"{leader} (the busiest sender) can send but not receive")
        for key in self._keys:
            self._cluster.request(leader, "write", key)
        self._cluster.run(0.12)
        minority = self._isolate(leader, is_busiest=False)
        self._cluster.workload = Workload(self._keys, minority, next(self._new_keys))
        self._await_read("during a partition", but=minority)
        self._cluster.run(SETTLE_S)

    def pause_leader(self) -> None:
        """Pause the leader until it is replaced, and resume it with reads waiting."""
        cluster = self._cluster
        cluster.workload.read_only = self._names
        cluster.run(SETTLE_S)
        leader = self._leader()
        cluster.nodes[leader].process.pause()
        # Without the cut, it would hear of its successor before it sees the reads.
        self._cut([leader])
        cluster.note(f"{leader} (the busiest sender) is paused and cut off")
        cluster.workload.read_only = [leader]
        self._await_write("during a pause", but=[leader])
        for key in self._keys:
            cluster.request(leader, "read", key)
        cluster.nodes[leader].process.resume()
        cluster.note(f"{leader} is resumed")
        cluster.run(SETTLE_S)

    def random_faults(self) -> None:
        """Cut a random minority off, while messages are delayed and lost."""
        network = self._cluster.network
        network.delay_s = self._rng.choice([0.002, 0.01, 0.03])
        network.loss = self._rng.choice([0.01, 0.05, 0.1])
        size = self._rng.randint(1, len(self._names) // 2)
        minority = sorted(self._rng.sample(self._names, size))
        self._cut(minority)
        self._cluster.note(
            f"{self._partition_text(minority)}; other messages take {network.delay_s * 1000:.0f} ms "
            f"on average, and {network.loss:.0%} are lost"
        )
        self._cluster.run(self._rng.uniform(0, 1))
        self._await_write("during random faults", but=minority)

    def kill_leader(self) -> None:
        """Kill the leader right after a write, and restart it once it is replaced."""
        self._await_write("between faults")
        leader = self._leader()
        self._kill([leader], f"{leader} (the busiest sender) is killed")
        self._audit("while a node was down", but=[leader])
        self._restart([leader], f"{leader} is restarted")

    def kill_all(self) -> None:
        """Kill all nodes right after a write, and restart them."""
        self._await_write("between faults")
        self._kill(self._names, "all nodes are killed")
        self._restart(self._names, "all nodes are restarted")

    def lose_power(self) -> None:
        """Kill all nodes right after a write, undo their unsynced writes, and restart them."""
        self._await_write("between faults")
        self._cut_power(self._names, "all nodes lose power")
        self._restart(self._names, "all nodes are restarted")

    def _others(self, names: Sequence[str]) -> list[str]:
        return [name for name in self._names if name not in names]

    def _leader(self, but: Sequence[str] = ()) -> str:
        return self._cluster.network.busiest(self._others(but))

    def _isolate(self, name: str, but: Sequence[str] = (), *, is_busiest: bool = True) -> list[str]:
        """Cut off the largest minority that has this node and none of ``but``, and return it."""
        companions = self._rng.sample(self._others([name, *but]), len(self._names) // 2 - 1)
        minority = [name, *sorted(companions)]
        self._cut(minority)
        text = self._partition_text(minority)
        if is_busiest:
            text = text.replace(name, f"{name} (the busiest sender)", 1)
        self._cluster.note(f"{are(but)} reconnected, and {text}" if but else text)
        return minority

    def _partition_text(self, minority: Sequence[str]) -> str:
        return f"{are(minority)} cut off from {listed(self._others(minority))}"

    def _cut(self, minority: Sequence[str]) -> None:
        pairs = list(itertools.product(minority, self._others(minority)))
        self._cluster.network.cut = {*pairs, *((other, one) for one, other in pairs)}

    def _heal(self) -> None:
        network = self._cluster.network
        if network.cut:
            self._cluster.note("the network is healed", is_repair=True)
        network.cut, network.loss = set(), 0
        network.delay_s = min(network.delay_s, _DELAY_S)

    def _kill(self, names: Sequence[str], note: str) -> None:
        self._cluster.watch()
        self._cluster.note(note)
        self.has_restarted = True
        for name in names:
            self._cluster.nodes[name].kill()

    def _cut_power(self, names: Sequence[str], note: str) -> None:
        self._kill(names, note)
        for name in names:
            self.lost_files.update(self._cluster.nodes[name].lose_power())

    def _restart(self, names: Sequence[str], note: str) -> None:
        self._cluster.workload = Workload()
        self._cluster.note(note, is_repair=True)
        self._start(names)

    def _start(self, names: Sequence[str]) -> None:
        for name in names:
            self._cluster.start(name)
        nodes = self._cluster.nodes.values()
        try:
            self._await(lambda: all(node.is_ready for node in nodes), "", START_LIMIT_S)
        except Silence:
            late = next(node for node in nodes if not node.is_ready)
            if late.unread_s():
                why = "It has not read its stdin, where the messages arrive."
            elif late.reader.unfinished:
                why = "Its output does not end with a line break."
            else:
                why = "Reply with init_ok, and flush stdout after each message."
            raise Silence(f"{late.name} did not answer init in time", why, late.name) from None

    def _audit(self, when: str, but: Sequence[str] = ()) -> None:
        """Read the keys before a new write can hide a lost one."""
        # Writes go on, to another key: some leaders serve no read until they commit a write.
        self._cluster.workload = Workload(self._keys, diverted_to=next(self._new_keys))
        self._await_read(when, but)
        self._read_everywhere(self._keys)
        self._await_write(when, but)

    def _read_everywhere(self, keys: Sequence[int]) -> None:
        for key, name in itertools.product(keys, self._names):
            self._cluster.request(name, "read", key)
        self._cluster.run(SETTLE_S)

    def _await_read(self, when: str, but: Sequence[str] = ()) -> None:
        def is_wanted(one: Operation) -> bool:
            return one.f == "read" and one.has_seen and one.node not in but

        self._await(self._succeeded(is_wanted), f"no read succeeded {when}", ANSWER_LIMIT_S)

    def _await_write(self, when: str, but: Sequence[str] = ()) -> None:
        def is_wanted(one: Operation) -> bool:
            return one.may_write and one.node not in but

        self._await(self._succeeded(is_wanted), f"no write succeeded {when}", ANSWER_LIMIT_S)

    def _succeeded(self, is_wanted: Callable[[Operation], bool]) -> Callable[[], bool]:
        """Return a test for whether a wanted request was sent and answered after this call."""
        answered, now_ns = self._cluster.clients.answered, self._cluster.now_ns()
        seen_count = len(answered)

        def has_succeeded() -> bool:
            nonlocal seen_count
            new, seen_count = answered[seen_count:], len(answered)
            return any(one.start >= now_ns and is_wanted(one) for one in new)

        return has_succeeded

    def _check(self) -> None:
        """Check the keys that have new answers."""
        clients = self._cluster.clients
        keys = {one.key for one in clients.answered[self._checked_count :]}
        self._checked_count = len(clients.answered)
        if check_history(History([one for one in clients.operations if one.key in keys])).violation:
            raise Violated

    def _await(self, condition: Callable[[], bool], what: str, limit_s: float) -> None:
        cluster = self._cluster
        limit_s = max(0, min(limit_s, self._deadline - time.monotonic()))
        cluster.clients.last_error = ""
        end = cluster.now() + limit_s
        while (left_s := end - cluster.now()) > 0:
            if cluster.run(min(left_s, _CHECK_EVERY_S), condition):
                return
            self._check()
        cluster.watch()
        why, culprit = f"The wait ended after {limit_s:.0f} s.", ""
        for node in cluster.nodes.values():
            is_excused = not node.is_running or node.name in cluster.workload.read_only
            if not is_excused and node.unread_s() > max(_STUCK_AFTER_S, limit_s / 2):
                culprit = node.name
        if culprit:
            why += f" {culprit} has stopped reading its stdin."
        elif cluster.clients.last_error:
            why += f" The last error reply was `{cluster.clients.last_error}`."
        raise Silence(what, why, culprit)


Episode = Callable[[Any], None]
"""A method of :class:`Episodes`, or of a subclass."""


def listed(names: Sequence[str]) -> str:
    """Join names as in a sentence."""
    return " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))


def are(names: Sequence[str]) -> str:
    """Join names, and add "is" or "are"."""
    return f"{listed(names)} {'is' if len(names) == 1 else 'are'}"
