"""Multi-Paxos in the deterministic simulator.

The clock, network, message filter and disks are those of the single-decree simulator. Only the
node process and its clients differ.

- ``node``: the driver that carries out a replica's effects in virtual time.
- ``world``: the cluster, and its clients' calls.
- ``backend``, ``replace_actions``: the step runner's interface to that cluster.

The fuzzer:

- ``moves``, ``plan``: the commands of a plan, and the random plan of a seed.
- ``clients``, ``stalls``: a plan's clients, and the messages that a plan holds back.
- ``run``, ``sentences``: the execution of one plan, and the description of its commands.
- ``fuzz``: checking and shrinking.

Part: the bug finders.
"""
