"""The Multi-Paxos elections of earlier releases. Only stored recipes and exports run them.

A recipe's commands name messages and count events, so a recipe needs the timing of the release that
wrote it. It runs on today's acceptor, leader and learner, with that release's election.

Each class here holds only what its release did differently from the class that it extends. Do not
improve them: ``make compare-release`` checks that they behave as the releases did.

``message_ids`` corrects the message IDs in such a recipe.

Part: the bug finders.
"""

from dataclasses import replace
from typing import Final

from paxos.simulator.implementation import Implementation
from paxos.simulator.multi.world import Elections, as_multi
from paxos.simulator.old_elections import v0_10, v0_11
from paxos.simulator.old_elections.v0_8 import Replica as Replica08
from paxos.simulator.old_elections.v0_9.replica import Replica as Replica09

LAST_UNNAMED: Final = "0.9.0"
"""The last release whose recipes do not name their release."""
LAST_WITHOUT_MARK: Final = "0.8.0"
"""The last release without the chosen mark. It also stands for all earlier ones."""

_ELECTIONS: Final = {
    "0.11.0": Elections(v0_11.Replica, v0_11.WithoutPreVote),
    "0.10.0": Elections(v0_10.Replica, v0_10.WithoutPreVote),
    "0.9.0": Elections(Replica09, Replica09),
    "0.8.0": Elections(Replica08, Replica08),
}
EARLIER_ELECTIONS: Final = tuple(_ELECTIONS)
"""The last release with each earlier election, newest first."""


def implementation_of_release(
    implementation: Implementation, release: str | None
) -> Implementation:
    """Return the implementation with the election of a release; ``None`` means today's."""
    for last in reversed(EARLIER_ELECTIONS):
        if release is not None and _numbers(release) <= _numbers(last):
            return replace(as_multi(implementation), elections=_ELECTIONS[last])
    return implementation


def _numbers(release: str) -> tuple[int, ...]:
    return tuple(map(int, release.split(".")))
