"""Multi-Paxos in the deterministic simulator.

The clock, network, message filter and disks are those of the single-decree simulator. Only the
node process and its clients differ.

- ``node``: the driver that carries out a replica's effects in virtual time.
- ``world``: the cluster, and its clients' calls.
- ``virtual``: the step runner's interface to that cluster.
"""
