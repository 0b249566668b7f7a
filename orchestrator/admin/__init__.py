"""Inspection and recovery of a long-lived cluster.

``discovery`` lists the clusters, in the order that ``current`` records. ``inspected_cluster`` says
which of them a command shows, and ``inspector`` gives access to its nodes. ``live_client`` finds
the process that controls its live run, and ``live_session`` ends that run. ``status``, ``state``,
``logs`` and ``recovery`` implement the commands ``status``, ``state``, ``logs`` and ``recover``.
``stored_spec`` reads and writes the description of a cluster as JSON, and ``spec_wording`` puts it
into words.

Part: the core.
"""
