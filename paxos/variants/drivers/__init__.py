"""Broken drivers, which reorder effects or lose part of the state at a restart.

Part: the bug finders.
"""

from paxos.variants.drivers import accepted_forgotten, promise_forgotten, reply_before_write

GROUP = (promise_forgotten.VARIANT, accepted_forgotten.VARIANT, reply_before_write.VARIANT)
