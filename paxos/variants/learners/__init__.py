"""Broken learners, which count a quorum where there is none.

Part: the bug finders.
"""

from paxos.variants.learners import accepted_counted_twice, across_ballots, small_quorum

GROUP = (small_quorum.VARIANT, accepted_counted_twice.VARIANT, across_ballots.VARIANT)
