"""The broken variant ``ranges-starve``."""

from paxos.protocol import NumberScheme
from paxos.variants.variant import LIVENESS, Insight, Variant

VARIANT = Variant(
    name="ranges-starve",
    change="Each proposer owns a block of 1,000 numbers; the highest block outbids all.",
    breaks=LIVENESS,
    insight=Insight.SCHEMES,
    seen_in="the classic script that teaches Paxos",
    story=(
        "0-999, 1000-1999, 2000-2999 never collide, and that is all: with the proposer of the "
        "highest block gone, nobody can ever outbid its promises."
    ),
    seeds=50,
    settings={"scheme": NumberScheme.RANGES},
)
