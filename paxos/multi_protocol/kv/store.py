"""The key-value store: runs the commands that read or change keys and leases.

Refusals are deterministic: if a write does not fit in the store, every node refuses it. Only a
read at an old revision depends on the node, because it needs that node's ``history``.
"""

from paxos.multi_protocol.commands import Command, Entry, Result, Status
from paxos.multi_protocol.data import NO_END
from paxos.multi_protocol.kv import leases
from paxos.multi_protocol.kv.keys import Keys, Lease
from paxos.multi_protocol.kv.transactions import Operation


class KeyValueStore(Keys):
    """The keys and leases, with a method for each kind of command. It runs a repeated write again."""

    def read(self, command: Command) -> Result:
        """Run a command that changes nothing."""
        if command.op == "get":
            entry = self.entries.get(command.key)
            return Result(Status.OK, self.revision, entry is not None, entry)
        if command.op == "leases":
            return leases.describe(self, command.lease)
        if command.txn is not None:
            return self.transact(command.txn)
        # In this command, an end that is not above the first key always gives an empty range.
        is_empty = command.end is not None and command.end <= command.key
        entries = () if is_empty else self.find(command.key, command.end or NO_END)
        return Result(Status.OK, self.revision, entries=entries)

    def write(self, command: Command) -> Result:
        """Run a write, a transaction, or the grant or revocation of a lease."""
        if command.txn is not None:
            return self.transact(command.txn)
        if command.ttl_s is not None:
            return leases.grant(self, command.lease, command.ttl_s)
        if command.lease is not None:
            return leases.revoke(self, command.lease)
        before = self.entries.get(command.key)
        status = self._write_key(command, before)
        return Result(status, self.revision, before is not None, before)

    def _write_key(self, command: Command, before: Entry | None) -> Status:
        if command.compare is not None:
            missing = None if command.compare == "value" else 0
            if (getattr(before, command.compare) if before else missing) != command.expected:
                return Status.MISMATCH
        key, value = command.key, command.value
        if value is not None and not self.has_room([Operation("put", key, value)]):
            return Status.STORE_FULL
        if value is not None or before:
            self.commit([self.change(key, value)])
        return Status.OK

    def expire(self, command: Command) -> Result:
        """End a lease, unless it was renewed after the command was issued."""
        lease = self.leases.get(str(command.lease))
        if lease is not None and self.was_renewed(lease, command):
            return Result(Status.MISMATCH, self.revision)
        return leases.revoke(self, str(command.lease))

    def was_renewed(self, lease: Lease, expire: Command) -> bool:
        """Return whether a lease has a newer stamp than the one that an ``expire`` names."""
        return lease.stamp != expire.number
