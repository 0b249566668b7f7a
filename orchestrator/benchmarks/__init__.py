"""Benchmarks of the nodes, the simulator and the model checker."""
