"""Released names of what is in :mod:`paxos.lab.ledger`."""

from paxos.lab import ledger

Ledger = ledger.Ledger
