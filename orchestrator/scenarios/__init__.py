"""Reading and listing scenario files. The format is defined in :mod:`paxos.scenario`."""
