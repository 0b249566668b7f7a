"""Validation of names that one step defines and later steps or expectations use."""

from dataclasses import dataclass, field, replace
from typing import Final

from paxos.protocols import protocol_info
from paxos.scenario import model as do
from paxos.scenario import shapes
from paxos.scenario.multi.actions import ChangeVoters, Replace, Request, Retry, Workload
from paxos.scenario.reading import DataNode, Errors, Names, hint


@dataclass(frozen=True, slots=True)
class FileNames(Names):
    """The nodes and instances, plus the names that earlier steps have defined.

    Attributes:
        uncertain: the words in steps that failed to parse. Any of them may have been meant to
            define a name, so using one is not reported as a second error.
        requests: the operations of Multi-Paxos whose reply an expectation can name.
    """

    operations: set[str] = field(default_factory=set)
    faults: set[str] = field(default_factory=set)
    rows: set[str] = field(default_factory=set)
    uncertain: set[str] = field(default_factory=set)
    requests: set[str] = field(default_factory=set, init=False)
    _writes: set[str] = field(default_factory=set, init=False)
    _holders: set[str] = field(default_factory=set, init=False)

    @classmethod
    def of(cls, names: Names) -> FileNames:
        """Convert ``names`` to ``FileNames``. A plain ``Names`` starts with no step names."""
        if isinstance(names, cls):
            return names
        return cls(names.members, names.instances, names.manual, protocol=names.protocol)

    def register(self, step: DataNode, action: do.Action) -> None:
        """Record the name that a step defines, and reject names that are not defined yet."""
        match action:
            case do.Propose(name=name):
                if name in self.operations:
                    raise step.error(f"duplicate proposal name {name!r}: give each its own `name`")
                self.operations.add(name)
            case Request() | Retry() | Workload() | Replace() | ChangeVoters():
                self._register_client_action(step, action)
            case do.GateRule(name=name) | do.Cut(name=name):
                self.faults.add(name)
            case do.Measure(row=row):
                self.rows.add(row)
            case do.Learned(row=str(row)):
                self.require(step, self.rows, "earlier measured row", row)
            case do.Await(names=names):
                kind = protocol_info(self.protocol).request_noun
                self.require(step, self.operations, f"earlier {kind}", *names)
            case do.Release(name=name):
                self.require(step, self.faults, "earlier message filter", name)
            case do.Heal(names=names):
                self.require(
                    step, self.faults, "earlier network fault", *names, keywords=(shapes.ALL,)
                )
            case _:
                pass

    def _register_client_action(
        self, step: DataNode, action: Request | Retry | Workload | Replace | ChangeVoters
    ) -> None:
        if isinstance(action, Retry):
            self.require(step, self._writes, "earlier put, delete or cas", action.of)
        if isinstance(action, Request) and action.holder is not None:
            if action.op == "lock":
                self._holders.add(action.holder)
            self.require(step, self._holders, "holder of an earlier lock", action.holder)
        if action.name in self.operations:
            raise step.error(f"duplicate request name {action.name!r}: give each its own `name`")
        if not action.name:
            return
        self.operations.add(action.name)
        # The reply to a watch is logged only by its node, so `answer` cannot check it.
        op = action.op if isinstance(action, Request) else None
        if isinstance(action, Request | Retry) and op != "watch":
            self.requests.add(action.name)
        if isinstance(action, Retry) or op in {"put", "delete", "cas"}:
            self._writes.add(action.name)

    def require(
        self,
        node: DataNode,
        defined: set[str],
        description: str,
        *names: str,
        keywords: tuple[str, ...] = (),
    ) -> None:
        """Reject the names that are not in ``defined``.

        ``description`` says in the error what the name should refer to, such as "earlier proposal".
        The error may suggest one of ``keywords`` as well as a known name.
        """
        errors = Errors()
        for name in names:
            if name not in defined and name not in self.uncertain:
                advice = hint(
                    name,
                    [*sorted(defined), *(word for word in keywords if word != name)],
                    fall_back_to_all=True,
                )
                errors.add(node.error(f"there is no {description} named {name!r}{advice}"))
        errors.raise_any()


def _operation(node: DataNode, names: Names) -> str:
    file = FileNames.of(names)
    file.require(node, file.operations, "proposal", node.text())
    return node.text()


def _row(node: DataNode, names: Names) -> str:
    file = FileNames.of(names)
    file.require(node, file.rows, "measured row", node.text())
    return node.text()


OPERATION: Final = replace(shapes.TEXT, read=_operation)
ROW: Final = replace(shapes.TEXT, read=_row)
