"""Broken proposers, which propose the wrong value, count the wrong Promises, or give up.

Part: the bug finders.
"""

from paxos.variants.proposers import (
    half_quorum,
    ignore_accepted,
    late_promise,
    lowest_report,
    most_reported,
    never_retries,
    no_backoff,
    number_reused,
    number_shared,
    one_promise,
    promise_counted_twice,
    ranges_starve,
    skips_phase_1,
    stale_nack,
    stale_promises,
)

GROUP = (
    skips_phase_1.VARIANT,
    number_shared.VARIANT,
    number_reused.VARIANT,
    ignore_accepted.VARIANT,
    lowest_report.VARIANT,
    most_reported.VARIANT,
    one_promise.VARIANT,
    half_quorum.VARIANT,
    stale_promises.VARIANT,
    promise_counted_twice.VARIANT,
    late_promise.VARIANT,
    stale_nack.VARIANT,
    never_retries.VARIANT,
    no_backoff.VARIANT,
    ranges_starve.VARIANT,
)
