"""Slips: parts of a valid scenario that cannot do what its author meant.

A slip that lets a check pass without testing it is an error, and fails the run. Any other slip is a
warning or a note, which changes no result.

- ``field_types``: what the event catalogue allows in each field.
- ``conditions``: patterns that the catalogue rules out, which needs no run.
- ``spelling``: texts and nested fields that the run's log rules out.
- ``absences``: an ``absent`` that covers no events, or held only from a later event on.
- ``inputs``: the actions, keys and values that a scenario gives to the nodes.
- ``vacuous_expectations``: expectations that cannot fail with those inputs.
- ``vacuous_absences``: an ``absent`` that cannot fail with those inputs.
- ``network_steps``: network faults that replace another, or that change nothing.
- ``node_steps``: steps that have no effect on a node, or that only the simulator can carry out.
- ``voter_steps``: changes of the voters that have no effect, or that leave fewer than three.
- ``idle_faults``: faults that left no trace in the log.
- ``leader_repairs``: a ``start`` or ``resume`` of a node that was not the leader.
- ``stale_waits``: a ``wait`` that was met before the fault above it.
- ``search``: applies these rules to a run, and finds the lines of the file.
- ``results``: marks the expectations that have an error as not met.
- ``terminal``: applies ``conditions`` to the command ``wait``.

Part: the core.
"""
