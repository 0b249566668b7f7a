"""The check of a key-value store from its clients' history alone. Each key is a register.

``history``   the operations and faults of a run;
``check``     ``check_history`` checks all keys; start here;
``search``    whether one key's operations are linearizable, and the few that show a violation;
``evidence``  the further operations that a reader needs in order to verify it;
``story``     the name of a violation, and the numbered lines that describe it;
``jepsen``    reads and writes Jepsen's ``history.edn``; ``edn`` has that file's syntax.

Part: the core.
"""

from paxos.checker.multi.linearizability import Outcome
from paxos.checker.registers.check import Result, check_history
from paxos.checker.registers.history import Fault, History, Operation, Status, Value, as_value
from paxos.checker.registers.jepsen import to_edn
from paxos.checker.registers.search import check_key
from paxos.checker.registers.story import Violation

__all__ = [
    "Fault",
    "History",
    "Operation",
    "Outcome",
    "Result",
    "Status",
    "Value",
    "Violation",
    "as_value",
    "check_history",
    "check_key",
    "to_edn",
]
