"""The parts of ``try --kv``, each with its episodes and its share of the time."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from orchestrator.trial._kv.elections import Elections
from orchestrator.trial._kv.episodes import Episode, Episodes
from orchestrator.trial._kv.extras import WithExtras
from orchestrator.trial._kv.voters import Voters


@dataclass(frozen=True)
class Plan:
    """What a part does. It must complete each of its episodes once, and repeats them if it can.

    Attributes:
        fault: the word with which the report counts the faults.
        player: the class whose methods the episodes are.
        is_optional: whether the part only uses the time that is left. One fault then completes
            it. Without one it is not checked, and the trial can still pass.
        extras: episodes that follow the others, unless the trial is short of time.
        paxos_episodes: episodes that come first if the store elects leaders as Paxos does.
    """

    episodes: Sequence[Episode]
    share_s: float
    fault: str = ""
    needs_restarts: bool = False
    player: type[Episodes] = Episodes
    is_optional: bool = False
    extras: Sequence[Episode] = ()
    paxos_episodes: Sequence[Episode] = ()

    @property
    def needs_strace(self) -> bool:
        """Whether the nodes lose power."""
        return Episodes.lose_power in self.episodes


PLANS: Final = {
    # A program without a disk fails the last three parts, so it gets all other results first.
    "kv.quiet": Plan([Episodes.quiet], 1),
    "kv.partitions": Plan(
        [Episodes.isolate_leader, Episodes.swap_leaders, Episodes.deafen_leader],
        5,
        "partition",
        player=WithExtras,
        extras=[Voters.write_after_vote, Voters.overwrite_late, Voters.write_in_later_slot],
    ),
    "kv.pauses": Plan([Episodes.pause_leader], 1, "pause"),
    "kv.random": Plan([Episodes.random_faults], 2, "random fault"),
    "kv.kills": Plan(
        [Episodes.kill_leader, Episodes.kill_all],
        2,
        "kill",
        needs_restarts=True,
        player=WithExtras,
        extras=[Voters.restart_voter],
    ),
    "kv.power": Plan(
        [Episodes.lose_power],
        2,
        "power failure",
        needs_restarts=True,
        player=WithExtras,
        extras=[
            Voters.lose_voters_power,
            Voters.lose_leaders_power,
            Voters.delay_accepted,
            Voters.lose_leaders_power,
            Voters.lose_voters_power,
        ],
    ),
    "kv.elections": Plan(
        [Elections.rotate, Elections.duel, Elections.delay_vote, Elections.interrupt_leaders],
        27,
        "changed quorum",
        player=Voters,
        is_optional=True,
        # A program with long timeouts has time only for the first few.
        paxos_episodes=[
            Voters.report_two_values,
            Voters.split_writes,
            Elections.rotate,
            Voters.delay_promise,
            Voters.report_two_values,
            Voters.prepare_lower_ballot,
            Voters.repeat_write,
            Voters.restart_voter,
            Voters.repeat_write,
        ],
    ),
}
