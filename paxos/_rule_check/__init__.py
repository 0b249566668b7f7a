"""The check of each role against its printed rule, on every small input.

"Write Paxos", "Fix the bug" and ``paxos-lab try`` share it. It sends messages to one node, and
checks what the node sends and stores, so correct code need not resemble ours.
``docs/internals/rule-check.md`` lists the inputs, and what the rules leave open.
"""

from itertools import chain

from paxos._rule_check import acceptor, learner, proposer
from paxos._rule_check.failed_call import FailedCall
from paxos.protocol import Roles

__all__ = ["FailedCall", "first_failure"]


def first_failure(roles: Roles) -> FailedCall | None:
    """Return the first call that breaks a rule, trying small clusters and short inputs first.

    An exception from the roles propagates. What that call printed is then written to standard
    output, and what other calls print is not.
    """
    searches = chain(acceptor.searches(roles), proposer.searches(roles), learner.searches(roles))
    return next(filter(None, (search.run() for search in searches)), None)
