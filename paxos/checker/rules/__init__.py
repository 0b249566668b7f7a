"""The safety rules of Paxos, each a function from a history to its violations.

``agreement_and_validity``  only one value is chosen, and a client has proposed it;
``r1_r2_acceptors``         an acceptor keeps its promises, and reports what it has accepted;
``r3_r4_proposers``         a ballot has one value, which a quorum of Promises justifies;
``r5_learners``             a node learns only a value that a quorum has accepted;
``r6_durability``           a reply's content is on disk first, and survives a restart;
``r7_clients``              a reply to a client is true.

The other modules hold helpers that the rules share.

A rule has an entry in :mod:`paxos.events.rules`, and a function decorated with ``@checks_rule`` in
any module of this package.

The numbered rules concern one node at a time, so they need only that node's order of events
and their causes. Agreement and validity concern the whole cluster. All rules read what nodes
*did*: replies sent, records on disk and requests received. The absence of an event counts as
evidence only where the log is complete (:attr:`NodeLog.gaps`). If the events in the log
prove a violation, it is reported even if other events are missing.

Each rule reports the first violation of each kind per instance and node (or ballot), because
later ones usually come from the same bug.

For explanations, a rule is given a callback (:mod:`paxos.checker.facts`). The rule then
reports its evidence as it goes, and continues after a violation. Verdicts use no callback. The
callback does not change which rules are found to be violated.

Part: the core.
"""

import importlib
import pkgutil
from collections.abc import Mapping
from typing import Final

from paxos.checker.rules.findings import FUNCTIONS, Rule, Violation
from paxos.events.rules import RULEBOOK

__all__ = ["RULES", "Violation"]

for _module in pkgutil.iter_modules(__path__):
    importlib.import_module(f"{__name__}.{_module.name}")
assert FUNCTIONS.keys() == RULEBOOK.keys(), f"nothing checks {RULEBOOK.keys() - FUNCTIONS.keys()}"

RULES: Final[Mapping[str, tuple[str, Rule]]] = {
    name: (entry.title, FUNCTIONS[name]) for name, entry in RULEBOOK.items()
}
"""The title and function of each rule by short name, in display order."""
