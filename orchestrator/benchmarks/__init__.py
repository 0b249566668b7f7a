"""Benchmarks of the nodes, the simulator and the model checker.

``suite`` measures the ``latency`` and ``throughput`` of single-decree nodes, and ``multi`` does so
for Multi-Paxos. Both use the client in ``load``, and compare the nodes with etcd. ``simulator``
measures the simulator, and ``tlc`` runs TLC for comparison with the model checker.

Part: the bug finders.
"""
