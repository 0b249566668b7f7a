"""Resolution of the target ``leader`` in a live run's commands.

The word is replaced by a node's name before the command runs, so that the run records that node.
"""

import time
from collections.abc import Callable, Mapping
from typing import Any, Final

from orchestrator.backends.rpc import NodeSilent
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.utils.errors import LabError
from paxos.runner.backend import Backend
from paxos.runner.multi.leader import why_no_leader
from paxos.scenario.multi.actions import LEADER, LEADER_VERBS

_VERBS: Final = frozenset({*LEADER_VERBS, "restart"})
_LEADER_TIMEOUT_S: Final = 15.0
_POLL_EVERY_S: Final = 0.2


class _NoLeader(Refusal):
    """A command targets the leader, but there is none at the moment."""


def with_leader_named(command: Mapping[str, Any], backend: Backend) -> Mapping[str, Any]:
    """Return a command with the leader's name in place of ``leader``.

    Raises:
        Refusal: there is no leader, or a running node did not report its role.
    """
    for verb in command.keys() & _VERBS:
        targets = command[verb]
        if targets == LEADER:
            return {**command, verb: _leader_name(backend)}
        if isinstance(targets, list) and LEADER in targets:
            leader = _leader_name(backend)
            return {**command, verb: [leader if node == LEADER else node for node in targets]}
    return command


def _leader_name(backend: Backend) -> str:
    multi = backend.multi
    if multi is None:
        return LEADER  # The parser explains that single-decree Paxos has no leader.
    try:
        leader = multi.find_leader()
    except (LabError, NodeSilent) as error:
        raise Refusal(503, sentence(f"Cannot find the leader: {error}")) from error
    if leader is None:
        raise _NoLeader(409, sentence(f"Nothing was done, because {why_no_leader(backend)}"))
    return leader


def retry_until_leader[T](send: Callable[[], T]) -> T:
    """Send a command, and repeat it for a limited time while it is refused for lack of a leader.

    The controller is free between the attempts, so another terminal can cause an election.
    """
    deadline = time.monotonic() + _LEADER_TIMEOUT_S
    while time.monotonic() < deadline:
        try:
            return send()
        except _NoLeader:
            time.sleep(_POLL_EVERY_S)
    return send()
