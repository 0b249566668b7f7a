"""The parts of ``try --kv``, each with its episodes and its share of the time."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from orchestrator.trial.kv import election_episodes as elections
from orchestrator.trial.kv import fault_episodes as faults
from orchestrator.trial.kv import slot_episodes as slots
from orchestrator.trial.kv import voter_episodes as voters
from orchestrator.trial.kv.lab import Episode


@dataclass(frozen=True)
class EpisodePlan:
    """The episodes of a part. The part must complete each once, and repeats them if it can.

    Attributes:
        fault: the word with which the report counts the faults.
        is_optional: whether the part only uses the time that is left, for episodes that hold
            messages. If it completes none, it is not checked, and the trial can still pass.
        extras: episodes that hold messages. They run in this order, unless time is short.
    """

    episodes: Sequence[Episode]
    share_s: float
    fault: str = ""
    needs_restarts: bool = False
    is_optional: bool = False
    extras: Sequence[Episode] = ()

    @property
    def needs_strace(self) -> bool:
        """Whether the nodes lose power."""
        return faults.lose_power in self.episodes


PLANS: Final = {
    # A program without a disk fails the last three parts, so it gets all other results first.
    "kv.quiet": EpisodePlan([faults.quiet], 1),
    "kv.partitions": EpisodePlan(
        [faults.isolate_leader, faults.swap_leaders, faults.deafen_leader],
        5,
        "partition",
        extras=[
            # Each of the two attempts lets another proposer go on.
            slots.compete,
            slots.compete,
            voters.write_after_vote,
            voters.overwrite_late,
            voters.write_in_later_slot,
            slots.leave_gap,
        ],
    ),
    "kv.pauses": EpisodePlan([faults.pause_leader], 1, "pause"),
    "kv.random": EpisodePlan([faults.random_faults], 2, "random fault"),
    "kv.kills": EpisodePlan(
        [faults.kill_leader, faults.kill_all],
        2,
        "kill",
        needs_restarts=True,
        extras=[voters.restart_voter, slots.restart_after_write],
    ),
    "kv.power": EpisodePlan(
        [faults.lose_power],
        2,
        "power failure",
        needs_restarts=True,
        extras=[
            voters.lose_voters_power,
            voters.lose_leaders_power,
            voters.delay_accepted,
            slots.lose_power_after_write,
            voters.lose_leaders_power,
            voters.lose_voters_power,
        ],
    ),
    "kv.elections": EpisodePlan(
        [
            elections.rotate,
            # Only one of the two attempts restarts the voter. A slow program has time for one round.
            elections.duel,
            elections.duel,
            elections.delay_vote,
            elections.interrupt_leaders,
        ],
        66,
        "changed quorum",
        is_optional=True,
        # A program with long timeouts has time only for the first few.
        extras=[
            voters.report_two_values,
            voters.split_writes,
            voters.delay_promise,
            voters.report_two_values,
            voters.prepare_lower_ballot,
            voters.repeat_write,
            voters.write_in_later_slot,
            voters.restart_voter,
            voters.repeat_write,
            slots.leave_gap,
            slots.compete,
        ],
    ),
}
