"""The check of each role against its printed rule, on every small input.

"Write Paxos", "Fix the bug" and ``paxos-lab try`` share it. It sends messages to one node, and
checks what the node sends and stores, so correct code need not resemble ours.
``docs/internals/verification.md`` lists the inputs, and what the rules leave open.

Most searches use 3, 4 or 5 nodes, and the size of a majority is checked up to 9. Ballots include
equal rounds and the rounds 0, 9, 10 and 1000, and values include the empty one. Messages carry
equal but not identical objects, as they do on a network. A Promise reports a ballot above its own
only if the user's acceptor can send such a Promise.

Part: the course.
"""

from dataclasses import replace
from typing import Final

from paxos.grading.rule_check import acceptor, learner, proposer
from paxos.grading.rule_check.display import dependent_call
from paxos.grading.rule_check.failed_call import FailedCall
from paxos.grading.rule_check.search import OutsideState
from paxos.grading.rule_check.variables import Variables
from paxos.protocol import ROLES, Roles

__all__ = ["FailedCall", "Variables", "first_failure"]

_SEARCHES: Final = {
    "acceptor": acceptor.searches,
    "proposer": proposer.searches,
    "learner": learner.searches,
}


def first_failure(roles: Roles, only: str | None = None) -> FailedCall | None:
    """Return the first call that breaks a rule, trying small clusters and short inputs first.

    An exception from the roles propagates. What that call printed is then written to standard
    output, and what other calls print is not.

    Args:
        only: the one role to check, such as "acceptor". By default, each changed role is checked.
    """
    shared = replace(roles, acceptor=ROLES.acceptor, proposer=ROLES.proposer, learner=ROLES.learner)
    variables = Variables(roles)
    for role, searches in _SEARCHES.items():
        is_changed = shared != ROLES or getattr(roles, role) is not getattr(ROLES, role)
        if is_changed and only in (None, role):
            try:
                for search in searches(roles):
                    if failure := search.run(variables):
                        return failure
            except OutsideState as outside_state:
                return dependent_call(outside_state, role)
            finally:
                variables.reset()
    return None
