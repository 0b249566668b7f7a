"""Released names of what is in :mod:`paxos.lab.operations`."""

from paxos.lab import operations

Clients, Operation = operations.Operations, operations.Operation
