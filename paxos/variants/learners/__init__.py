"""Broken learners, which count a quorum where there is none."""

from paxos.variants.learners import accepted_counted_twice, across_ballots, small_quorum
from paxos.variants.proposers import half_quorum

GROUP = (small_quorum.VARIANT, accepted_counted_twice.VARIANT, across_ballots.VARIANT)

# Released names.
LearnsTooEarly = small_quorum.LearnsTooEarly
CountsAcceptedTwice = accepted_counted_twice.CountsAcceptedTwice
CountsAcrossBallots = across_ballots.CountsAcrossBallots
HalfIsEnough = half_quorum.HalfIsEnough
