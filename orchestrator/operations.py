"""Released names of what is in :mod:`paxos.lab.operations`."""

from paxos.lab import operations

Operation, Operations = operations.Operation, operations.Operations
