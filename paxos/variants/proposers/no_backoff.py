"""The broken variant ``no-backoff``."""

from paxos.variants.variant import LIVENESS, TOLD, Insight, Variant

VARIANT = Variant(
    name="no-backoff",
    change="A proposer tries again at once, without waiting.",
    breaks=LIVENESS,
    insight=Insight.RETRIES,
    seen_in=f"libpaxos #6 {TOLD}",
    story="Two proposers go on outbidding each other: each phase 1 ends the other's phase 2.",
    seeds=50,
    settings={"backoff": False},
)
