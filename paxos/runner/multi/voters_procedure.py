"""The steps ``add`` and ``remove``, for the simulator and for real nodes.

1. Read through the nodes that would vote. Refuse the change unless a majority of them answers,
   or if a new voter is known to lack its voting disk.
2. Send ``voters`` with the whole new list and the current epoch. If that epoch ends first, the
   command has no effect, and the procedure starts again.
3. Read again. That read is chosen by the new voters, so a majority of them has stored the change.

Any list of voters is safe. The check is about progress: only the new voters could undo the change.
The procedure stores nothing, so it can be interrupted anywhere and run again.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from paxos.events import node_key
from paxos.events.quorums import majority
from paxos.runner.backend import MS, SECOND, Backend
from paxos.runner.errors import NotPossible
from paxos.runner.multi.kv_operations import KvOperation
from paxos.runner.multi.read_round import ReadRound, States
from paxos.runner.multi.replace_interface import DiskState, NodeState
from paxos.runner.multi.replace_procedure import CALL_TIMEOUT_S, RETRY_DELAY_S, replacing_of
from paxos.runner.multi.voters import (
    able_to_vote,
    few_voters_warning,
    has_same_voters,
    newest,
    stopped_disks,
    stored_states,
    why_no_effect,
)
from paxos.scenario.multi.actions import ChangeVoters

_LAST: Final = "that would remove the last voter. Add another node first"


class ChangeRefused(NotPossible):
    """A change of the voters was refused before anything was sent."""


class VotersChange:
    """One attempt to add or remove voters.

    Attributes:
        operation: its outcome is ``ok`` once the new voters have chosen a slot (with ``at``: once
            the command is sent), ``failed`` if it was refused, and ``unknown`` if it did not finish.
            With ``ok``, its reason is a remark for the user, or empty.
    """

    _cluster: NodeState
    """The newest state that is known, from ``begin`` on."""

    def __init__(self, backend: Backend, action: ChangeVoters) -> None:
        self.operation = KvOperation(0, action.name, action.nodes[0], 0, "", backend.now_ns())
        self._backend = backend
        self._action = action
        self._step = f"{action.verb} {_names(action.nodes)}"
        self._actions = replacing_of(backend)
        self._until_ns = backend.now_ns() + action.timeout_ms * MS
        self._epochs: dict[str, int] = {}  # The epoch of each node that has answered.
        # What ``begin`` found: the states of the running nodes, and the disks of the stopped ones.
        self._first_states: States = {}
        self._stopped_disks: dict[str, DiskState | None] = {}
        self._sent_epoch = -1  # The epoch that the last command named; -1 before the first.
        self._is_applied = False

    def begin(self) -> None:
        """Start the change, which then continues in the background.

        Raises:
            ChangeRefused: the nodes' own states rule the change out.
        """
        states = self._first_states = self._actions.own_states()
        self._raise_refusal(self._problem_at_start(states))
        if self._action.at:
            self._send_unchecked(states)
            return
        self._stopped_disks = stopped_disks(self._backend)
        cluster = self._cluster = newest([*states.values(), *stored_states(self._stopped_disks)])
        self._raise_refusal(
            _lack_of_majority("are", cluster.voters, states, cluster)
            or self._problem(states, cluster)
        )
        self._epochs = {node: state.epoch for node, state in states.items()}
        self._read()

    def wait(self) -> None:
        """Wait until the attempt has ended."""
        if not self._backend.until(lambda: bool(self.operation.outcome), self._until_ns):
            self._time_out()

    def end(self, outcome: str, reason: str = "") -> None:
        """End the attempt, unless it has ended. A command that was sent may still take effect."""
        with self._backend.answering:
            if not self.operation.outcome:
                self.operation.ended_ns = self._backend.now_ns()
                self.operation.reason = reason
                self.operation.outcome = outcome

    def _wanted(self, state: NodeState) -> tuple[str, ...]:
        return self._action.applied_to(state.voters)

    # --- the checks -------------------------------------------------------------------

    def _problem_at_start(self, states: States) -> str:
        """Return why the change is impossible, as far as that shows before the voters are known."""
        if old := [node for node, state in states.items() if not state.knows_spares]:
            return f"the release on {_names(old)} has no spares. Restart with this release first"
        if silent := [node for node in self._action.at if node not in states]:
            return f"{silent[0]} is not running, so it cannot take the request"
        if self._action.at:
            return "" if all(self._wanted(states[node]) for node in self._action.at) else _LAST
        if self._backend.manual:
            return "with manual delivery, name the node that gets the request with `at`"
        return "" if states else "no node is running. Start the nodes first"

    def _problem(self, states: States, cluster: NodeState) -> str:
        """Return why the new voters could not go on, given the nodes that have answered."""
        if not states:
            return (
                f"no majority of the voters {_names(cluster.voters)} answers. "
                "Start or connect them first"
            )
        wanted = self._wanted(cluster)
        if not wanted:
            return _LAST
        added = set(wanted).difference(cluster.voters)
        if unfit := [node for node in added if self._lacks_voting_disk(node, states, cluster)]:
            return (
                f"{_names(unfit)} could not vote, because of an old or unusable disk, or an "
                f"unfinished replacement. Replace {_names(unfit)} first"
            )
        return _lack_of_majority("would be", wanted, states, cluster)

    def _lacks_voting_disk(self, node: str, states: States, cluster: NodeState) -> bool:
        """Return whether a node is known to have another disk than its voting disk, or none."""
        if state := states.get(node) or self._first_states.get(node):
            return state.disk != cluster.voting_disks[node]
        if node not in self._stopped_disks:
            return False
        disk = self._stopped_disks[node]
        return disk is None or disk.name != cluster.voting_disks[node]

    def _is_enough(self, states: States) -> bool:
        """Return whether more reads would make no difference."""
        if self.operation.outcome or not states:
            return bool(self.operation.outcome)
        cluster = newest([self._cluster, *states.values()])
        return self._is_in_force(cluster) or self._problem(states, cluster) in {"", _LAST}

    def _is_in_force(self, cluster: NodeState) -> bool:
        return self._is_applied or self._wanted(cluster) == cluster.voters

    # --- the change -------------------------------------------------------------------

    def _send_unchecked(self, states: States) -> None:
        timeout_s = self._action.timeout_ms / 1000
        for node in self._action.at:
            state = states[node]
            if self._is_in_force(state):
                continue
            self._sent_epoch = state.epoch
            self._actions.set_voters(
                node, self._wanted(state), state.epoch, timeout_s, lambda _: None
            )
            if self._backend.manual:
                self._backend.manual_control.settle(node, timeout_s)
        self._succeed(newest(states[node] for node in self._action.at))

    def _read(self) -> None:
        with self._backend.answering:
            if self._backend.now_ns() >= self._until_ns:
                self._time_out()
            elif not self.operation.outcome:
                nodes = self._reading_order()
                ReadRound(
                    self._backend, nodes, self._limit_s(), self._is_enough, self._on_reads
                ).read_next()

    def _reading_order(self) -> list[str]:
        """Begin with a voter, which can start an election. Go on with the nodes that would vote."""
        voters = self._cluster.voters
        wanted = self._wanted(self._cluster)
        nodes = [node for node in self._backend.members if node not in self._backend.absent]
        nodes.sort(key=lambda node: (node not in self._epochs, node not in wanted))
        first = max(nodes, key=lambda node: (node in voters, self._epochs.get(node, -1)))
        return [first, *(node for node in nodes if node != first)]

    def _on_reads(self, states: States) -> None:
        if self.operation.outcome:
            return
        before = self._cluster
        cluster = self._cluster = newest([self._cluster, *states.values()])
        self._epochs |= {node: state.epoch for node, state in states.items()}
        if states and self._is_in_force(cluster):
            if has_same_voters(cluster, before):
                self._succeed(cluster)
            else:
                # The read may have been chosen by earlier voters.
                self._read()
        elif not (problem := self._problem(states, cluster)):
            self._sent_epoch = cluster.epoch
            wanted = self._wanted(cluster)
            via = next(iter(states))
            self._actions.set_voters(via, wanted, cluster.epoch, self._limit_s(), self._on_reply)
        elif self._sent_epoch == cluster.epoch or self._has_taken_effect(cluster):
            # It is too late to refuse, because the command is chosen or may yet be.
            self._actions.call_later(RETRY_DELAY_S, self._read)
        else:
            self._refuse(problem)

    def _has_taken_effect(self, cluster: NodeState) -> bool:
        return self._sent_epoch >= 0 and self._is_in_force(cluster)

    def _on_reply(self, is_applied: bool) -> None:
        if is_applied:
            self._is_applied = True
            cluster = self._cluster
            self._cluster = replace(cluster, epoch=cluster.epoch + 1, voters=self._wanted(cluster))
            self._read()
        else:
            self._actions.call_later(RETRY_DELAY_S, self._read)

    def _limit_s(self) -> float:
        return min(CALL_TIMEOUT_S, max(self._until_ns - self._backend.now_ns(), MS) / SECOND)

    # --- the outcomes -----------------------------------------------------------------

    def _succeed(self, cluster: NodeState) -> None:
        if self._sent_epoch < 0 and (reason := why_no_effect(self._action, cluster.voters)):
            self.end("ok", f"nothing changed, because {reason}")
        else:
            self.end("ok", few_voters_warning(self._wanted(cluster)))

    def _raise_refusal(self, problem: str) -> None:
        if problem:
            self._refuse(problem)
            raise ChangeRefused(self.operation.reason)

    def _refuse(self, problem: str) -> None:
        self.end("failed", f"cannot {self._step}: {problem}. The voters were not changed")

    def _time_out(self) -> None:
        limit = f"{self._action.timeout_ms / 1000:g} s"
        advice = "Check that the nodes are running and connected, and try again"
        with self._backend.answering:
            if self._sent_epoch < 0:
                self._refuse(f"too few nodes answered in {limit}. {advice}")
            else:
                problem = f"{self._step} did not finish in {limit}, but may take effect"
                self.end("unknown", f"{problem}. {advice}")


def _lack_of_majority(
    verb: str, voters: tuple[str, ...], states: States, cluster: NodeState
) -> str:
    """Say that too few of these voters have answered, or return an empty text."""
    able = able_to_vote(voters, states, cluster)
    quorum = majority(len(voters))
    if len(able) >= quorum:
        return ""
    # Only a majority of the current voters can admit a new disk.
    remedy = "Start, connect or replace" if _has_majority(states, cluster) else "Start or connect"
    return (
        f"the voters {verb} {_names(voters)}, and a majority is {quorum}, but "
        f"{f'only {_names(able)}' if able else 'none'} can vote now. "
        f"{remedy} {_names(set(voters).difference(able))} first"
    )


def _has_majority(states: States, cluster: NodeState) -> bool:
    return len(able_to_vote(cluster.voters, states, cluster)) >= majority(len(cluster.voters))


def _names(nodes: Iterable[str]) -> str:
    return ", ".join(sorted(nodes, key=node_key))
