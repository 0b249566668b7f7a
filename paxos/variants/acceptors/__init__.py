"""Broken acceptors, which break a promise, hide what they accepted, or reject too much.

Part: the bug finders.
"""

from paxos.variants.acceptors import (
    accept_below_promise,
    accepts_once,
    promise_not_raised,
    promise_omits_accepted,
    promised_as_accepted,
    strict_accept,
)

GROUP = (
    accept_below_promise.VARIANT,
    promise_not_raised.VARIANT,
    promise_omits_accepted.VARIANT,
    promised_as_accepted.VARIANT,
    strict_accept.VARIANT,
    accepts_once.VARIANT,
)
