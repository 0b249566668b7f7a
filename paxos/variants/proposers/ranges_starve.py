"""The broken variant ``ranges-starve``."""

from paxos.protocol import NumberScheme
from paxos.variants.variant import LIVENESS, Insight, Variant

VARIANT = Variant(
    name="ranges-starve",
    change="Each proposer owns a block of 1,000 ballot numbers, and cannot exceed a higher block.",
    breaks=LIVENESS,
    insight=Insight.SCHEMES,
    seen_in="teaching code that gives each proposer a block of numbers",
    story=(
        "The blocks 0-999, 1000-1999 and 2000-2999 never collide, so the scheme is safe. But if "
        "the proposer with the highest block stops, no other can ever exceed its ballots."
    ),
    seeds=50,
    settings={"scheme": NumberScheme.RANGES},
)
