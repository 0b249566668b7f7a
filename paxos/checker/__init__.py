"""The log checker: it checks the safety rules of Paxos against a log and returns a verdict.

It shares no code with the roles that it checks. It reads log events (:mod:`paxos.events`)
and does not depend on which program wrote them. In the code, a
*writer* is a node or the orchestrator. A *pair*
is a ballot with a value, and a *piece* is a range of events from one incarnation of a node.
An *incarnation* is one process of a node, from its start to its exit. The *used* events are
those that the rules need; the others are only counted. An *uncertainty* is a reason why a rule
cannot be fully checked. The *traffic recorder* writes the log of another implementation from the
messages that it sees on the network.

The rules are in ``rules``; begin with ``rules/agreement_and_validity.py``. Data flows through the
modules in this order:

``run_description``  ``run.json``, or the same information from the log itself;
``manifest``         the events that a complete log must contain;
``input``            reads files; ``parsing`` validates their events;
``collector``        groups the events by writer, as a ``log``;
``cleanup``          sorts that log, and removes duplicates and the events of later runs;
``foreign_logs``     detects files from another run, with the help of ``cross_references``;
``order``            the happened-before relation, and one merged sequence of all events;
``gaps``             finds missing events;
``history``          each acceptor's promises and votes, and the chosen values;
``state_before_run`` the state of an instance that began before the run;
``rules``            one function for each rule;
``facts``            the evidence that rules report when explanations are requested;
``traffic_limits``   the rules that cannot be checked in a log recorded from network traffic;
``results``          the verdict (``ok``, ``violated`` or ``unknown``) and the explanations;
``stuck``            explains why a proposal has no answer yet.

Three packages check other kinds of input:

``multi``      a Multi-Paxos log: each slot by these rules, and the store by a model;
``shards``     a log that is too long for memory, a few instances at a time;
``registers``  the history of a key-value store's clients, for linearizability.

``docs/explanation/checker.md`` states the rules, and ``docs/internals/verification.md`` the design.

Part: the core.
"""

from paxos.checker.gaps import Uncertainty
from paxos.checker.history import Chosen
from paxos.checker.input.reader import load_run, log_files, torn_ends, whole_events
from paxos.checker.order.happened_before import merge
from paxos.checker.results.checking import check_lines, check_path
from paxos.checker.results.explanations import explain, explain_path
from paxos.checker.results.verdict import OK, UNKNOWN, VIOLATED, RuleVerdict, Verdict
from paxos.checker.rules import RULES, Violation
from paxos.checker.run_description import Run, run_from_log
from paxos.events import LogFormatError

__all__ = [
    "OK",
    "RULES",
    "UNKNOWN",
    "VIOLATED",
    "Chosen",
    "LogFormatError",
    "RuleVerdict",
    "Run",
    "Uncertainty",
    "Verdict",
    "Violation",
    "check_lines",
    "check_path",
    "explain",
    "explain_path",
    "load_run",
    "log_files",
    "merge",
    "run_from_log",
    "torn_ends",
    "whole_events",
]
