"""Majority arithmetic.

Any two majorities of the same acceptors share at least one acceptor, which is the
only property of a quorum that safety needs ("Paxos Made Simple" §2.2). With
N ≥ 2F + 1 acceptors, a majority remains after F failures.

Less is enough: every phase 1 quorum must share an acceptor with every phase 2 quorum (Howard,
Malkhi and Spiegelman, "Flexible Paxos"). ``Config.quorums`` gives each phase its own size.
"""


def majority(acceptor_count: int) -> int:
    """Return the smallest group size at which any two groups overlap: N // 2 + 1."""
    assert acceptor_count >= 1, f"a cluster needs at least one acceptor, not {acceptor_count}"
    return acceptor_count // 2 + 1


def tolerated(acceptor_count: int) -> int:
    """Return how many acceptors can fail while a majority remains: F in N ≥ 2F + 1."""
    return acceptor_count - majority(acceptor_count)
