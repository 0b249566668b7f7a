"""A user's role classes, in the form that a command passes to the simulator and the fuzzer."""

from contextlib import AbstractContextManager
from dataclasses import dataclass

from orchestrator.trial.in_process import diagnosis
from orchestrator.trial.in_process.loading import LoadedClasses, load_classes
from orchestrator.utils.classes_file import ClassesFile
from paxos.simulator.implementation import Implementation


@dataclass(frozen=True, slots=True)
class SimulatedClasses:
    """Implements ``UserClasses``. It holds only the file, so it can be sent to a worker process."""

    file: ClassesFile

    def running(self, *, prints: bool = False) -> AbstractContextManager[Implementation]:
        """Return a context with the classes; see :meth:`LoadedClasses.running`."""
        # The simulator caches the result of each call, so classes that ran before would print nothing.
        loaded = LoadedClasses(self.file) if prints else load_classes(self.file)
        return loaded.running(prints=prints)

    def omits_nacks(self) -> bool:
        """Return whether the acceptor rejects some kind of request without a Nack."""
        return bool(diagnosis.requests_without_nack(self.file))

    def may_be_slow(self) -> bool:
        """Return whether the classes follow the rules, but may miss a time limit for lack of Nacks.

        Without a Nack, a proposer that is far behind gains only one round with each timeout.
        """
        return self.omits_nacks() and not diagnosis.first_mistake(self.file)
