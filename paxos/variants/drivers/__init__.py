"""Broken drivers, which reorder effects or lose part of the state at a restart."""

from paxos.variants.drivers import accepted_forgotten, promise_forgotten, reply_before_write
from paxos.variants.proposers import number_reused

GROUP = (promise_forgotten.VARIANT, accepted_forgotten.VARIANT, reply_before_write.VARIANT)

# Released names.
forget_round = number_reused.forget_round
forget_promise = promise_forgotten.forget_promise
forget_accepted = accepted_forgotten.forget_accepted
reply_first = reply_before_write.reply_first
