"""The rules of Paxos, each a function from a history to what breaks it.

A rule has an entry in :mod:`paxos.events.rules`, and a function marked ``@judges`` in
any module of this folder.

The numbered rules are about one node at a time, so each needs only the order of lines
at that node and their causes. Agreement and validity are about the cluster.
All of them read what nodes *did*: replies sent, records on disk, requests
received. That a line is absent counts as a fact only where the log is whole
(:attr:`NodeLog.gaps`); what breaks a rule by lines that are there, breaks it
whatever else is missing.

Each rule reports the first breach of each kind per node, or per ballot, and
instance: what follows from the same bug at the same place adds nothing.

Whoever asks why hands a rule somebody to tell (:mod:`paxos.checker.facts`).
Then it tells what it judges by as it goes, and goes on behind a breach; what
it reports to a verdict, which tells nobody, is the same with and without.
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
"""Title and function of each rule by its short name, in the order in which they are told."""
