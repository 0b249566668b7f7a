"""The order in which a part runs its episodes."""

import itertools
import random
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from typing import Final

from orchestrator.trial import runner
from orchestrator.trial.kv import election_episodes, fault_episodes
from orchestrator.trial.kv.lab import Episode, Lab
from orchestrator.trial.kv.observations import Stall, describe_stall
from orchestrator.trial.kv.plans import EpisodePlan
from orchestrator.trial.kv.waits import StoreTimedOut

_REQUEST_LIMIT_COUNT: Final = 100_000
_FINAL_KEY_COUNT: Final = 20
_EXTRAS_S: Final = 4
"""For how long a part starts its extras even if its share of the time is over."""
_SPARE_S: Final = 90
"""How much time must be left for that, so that the later parts can still finish."""
_LAST_READS_S: Final = 10
"""How long before the deadline optional episodes end, so that the written keys can be read."""
_EXTRAS_WEIGHT: Final = 1.5
"""In ``kv.elections``, the episodes get this many times as much time as the extras."""


class NoFailover(StoreTimedOut):
    """A bare majority did not replace the leader in time, so the episodes cannot run."""

    def __init__(self, stall: Stall) -> None:
        super().__init__("no write succeeded without the leader")
        self.stall = stall


class Schedule:
    """The episodes of one part.

    Attributes:
        has_begun: whether the store has served reads and writes.
        messages_per_request: the cost of a request, once a part without faults has measured it.
    """

    def __init__(
        self, plan: EpisodePlan, lab: Lab, trial: runner.Trial, rng: random.Random
    ) -> None:
        self.has_begun = False
        self.messages_per_request: float | None = None
        self._plan = plan
        self._lab = lab
        self._trial = trial
        self._rng = rng
        self._done: Counter[Episode] = Counter()

    @property
    def fault_count(self) -> int:
        """The number of faults that the store has worked through."""
        return self._lab.lead_count if self._plan.is_optional else self._done.total()

    @property
    def has_enough_faults(self) -> bool:
        """Whether the part can pass without further episodes."""
        return self.fault_count >= (1 if self._plan.is_optional else len(self._plan.episodes))

    def run(self, on_wait: Callable[[str], None], on_episode: Callable[[], None]) -> None:
        """Start the nodes, run episodes for as long as there is time, and read all written keys."""
        lab = self._lab
        lab.start(lab.names)
        on_wait("waiting for the first answers")
        _await_service(lab)
        self.has_begun = True
        # The start and the first election are left out, because their length varies.
        at_start = lab.cluster.traffic
        if self._plan.is_optional:
            on_wait("waiting for an election")
            _require_failover(lab)
        for episode in self._taking_turns() if self._plan.is_optional else self._in_rounds():
            on_episode()
            if not self._play_in_time(episode):
                lab.start([name for name in lab.names if not lab.cluster.nodes[name].is_running])
                lab.heal()
                break
        if not self._plan.fault:
            self.messages_per_request = lab.cluster.traffic.messages_per_request(since=at_start)
        if not self._plan.is_optional:
            lab.requests.stop()
            # A later fault may have destroyed the values of earlier keys.
            lab.requests.read_everywhere(lab.requests.used_keys[-_FINAL_KEY_COUNT:])
        lab.requests.read_unread_keys()
        lab.cluster.watch()

    def _play_in_time(self, episode: Episode) -> bool:
        """Run an episode, and return false if it was cut short to leave time for the last reads."""
        lab = self._lab
        trial = self._trial
        lab.attempt = self._done[episode] + 1
        if self.has_enough_faults:
            lab.waits.deadline -= min(_LAST_READS_S, (trial.deadline - trial.share_ends) / 2)
        try:
            if self._plan.is_optional or episode in self._plan.extras:
                _end_random_requests(lab)
                election_episodes.play(lab, episode)
            else:
                fault_episodes.play(lab, episode)
        except StoreTimedOut:
            if not (lab.waits.is_late and self.has_enough_faults):
                raise
            return False
        finally:
            lab.waits.deadline = trial.deadline
        self._done[episode] += 1
        return True

    def _in_rounds(self) -> Iterator[Episode]:
        """Yield each episode, then each extra, and then all of them in random order."""
        plan = self._plan
        yield from self._rng.sample(plan.episodes, len(plan.episodes))
        end = min(time.monotonic() + _EXTRAS_S, self._trial.deadline - _SPARE_S)
        yield from (extra for extra in plan.extras if self._has_room() or time.monotonic() < end)
        more = self._shuffled([*plan.episodes, *plan.extras])
        yield from itertools.takewhile(lambda _: self._has_room(), more)

    def _taking_turns(self) -> Iterator[Episode]:
        """Divide the time between the episodes and the extras, whatever the store's protocol is."""
        plan = self._plan
        episodes = self._shuffled(plan.episodes)
        extras = itertools.cycle(plan.extras)
        episodes_s = 0.0
        extras_s = 0.0
        episode_count = 0
        extra_count = 0
        # Each kind gets this many turns even if the part's share of the time is over.
        minimum_count = len(plan.episodes)
        while True:
            has_room = self._has_room()
            began_s = time.monotonic()
            is_episode_due = has_room or episode_count < minimum_count
            is_extra_due = has_room or extra_count < minimum_count
            are_extras_behind = extras_s * _EXTRAS_WEIGHT < episodes_s
            if is_extra_due and (are_extras_behind or not is_episode_due):
                yield next(extras)
                extras_s += time.monotonic() - began_s
                extra_count += 1
            elif is_episode_due:
                yield next(episodes)
                episodes_s += time.monotonic() - began_s
                episode_count += 1
            else:
                return

    def _shuffled(self, episodes: Sequence[Episode]) -> Iterator[Episode]:
        while True:
            yield from self._rng.sample(episodes, len(episodes))

    def _has_room(self) -> bool:
        request_count = len(self._lab.cluster.clients.operations)
        return self._trial.has_time() and request_count < _REQUEST_LIMIT_COUNT


def _await_service(lab: Lab) -> None:
    """Wait until the new store serves reads and writes."""
    requests = lab.requests
    # A read before the first write shows whether the store starts empty. It may get no
    # answer, because there is no leader yet, or because the leader serves no read until it
    # has committed a write. Then it is repeated after a write to another key.
    has_read = requests.served(lambda op: op.f == "read" and op.has_seen)
    requests.send_randomly(read_only=lab.names)
    if not lab.cluster.run(1, has_read):
        requests.send_randomly(spares_keys=True)
        requests.await_write("even without faults")
        lab.cluster.run(1, has_read)
    requests.send_randomly()
    requests.await_write("even without faults")
    requests.await_read("even without faults")


def _require_failover(lab: Lab) -> None:
    """Cut the leader off once, and raise :class:`NoFailover` if no other node takes over."""
    stall: Stall | None = None

    def replace_leader(lab: Lab) -> None:
        nonlocal stall
        try:
            election_episodes.rotate(lab, count=1)
        except StoreTimedOut as timeout:
            # Describe the wait now, because the healed network may answer its open requests.
            stall = describe_stall(lab.cluster, timeout.since_ns)
            raise

    lab.heal()
    election_episodes.play(lab, replace_leader)
    if stall and not lab.waits.failovers_s:
        raise NoFailover(stall)


def _end_random_requests(lab: Lab) -> None:
    """Make the network quiet and quick, as the episodes that hold messages need it."""
    if lab.cluster.workload.keys:
        lab.cluster.network.delay_s = 0
        lab.heal()
        lab.waits.settle()
