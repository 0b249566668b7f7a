"""Mistakes between the clients and the store. Every slot still has one value."""

from collections.abc import Sequence
from typing import ClassVar, Final, override

from paxos.multi_protocol.clients import Clients
from paxos.multi_protocol.commands import READS, Command, Result
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.variants.multi.variant import MultiVariant


class _LocalReads(Clients):
    @override
    def on_requested(self, commands: Sequence[Command]) -> None:
        # The bug: a node that believes it leads answers reads without going through the log.
        reads = [command for command in commands if command.op in READS and self.leader.leads]
        self.waiting.update({command.name: command for command in reads})
        self.answer([(command.name, self.learner.store.read(command)) for command in reads])
        super().on_requested([command for command in commands if command not in reads])


class _LeaderReadsAlone(Replica):
    clients_class: ClassVar[type[Clients]] = _LocalReads


LEADER_READS_ALONE: Final = MultiVariant(
    "leader-reads-alone",
    "The leader answers reads from its own store",
    "A leader that is cut off does not know that it has been replaced, and returns old values.",
    _LeaderReadsAlone,
)


class _ForgetfulStore(Store):
    @override
    def earlier_result(self, command: Command) -> Result | None:
        # The bug: every write is taken for a new one.
        return None


class _ForgetfulLearner(Learner):
    store_class: ClassVar[type[Store]] = _ForgetfulStore


class _NoSessions(Replica):
    learner_class: ClassVar[type[Learner]] = _ForgetfulLearner


NO_SESSIONS: Final = MultiVariant(
    "no-sessions",
    "The store does not recognise a repeated write",
    "A retried write takes effect twice, and can undo a later write of another client.",
    _NoSessions,
)
