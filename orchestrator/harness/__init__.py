"""The harness that runs scenarios and injects their faults.

In reading order:

``session``         runs a series of scenarios, and saves and checks each run.
``cluster_choice``  has the rules that choose a scenario's world and cluster sizes.
``planned_run``     pairs a scenario with the ``ClusterSpec`` that it needs.
``runner``          runs one scenario on real nodes.
``simulator``       declares the functions that a command passes in to use the simulator.
``recording``       marks where a run begins and ends in each node's log.
``real_backend``    carries out a step on a cluster of :mod:`orchestrator.backends`.
``network_faults``  cuts links, and sets the nodes' message filters.
``manual_network``  holds all messages and timers for manual delivery.
``log_watcher``     collects the nodes' events, so that steps can wait for them.
``outside``         records the faults that a user injects with Docker's own commands.

Part: the core.
"""
