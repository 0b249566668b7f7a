"""Warnings about slips: parts of a valid scenario that cannot do what its author meant.

A warning changes no step, no log and no exit code.

- ``field_types``: what the event catalogue allows in each field.
- ``conditions``: patterns that the catalogue rules out, which needs no run.
- ``spelling``: texts and nested fields that the run's log rules out.
- ``absences``: an ``absent`` that held only from a later event on.
- ``network_steps``: network faults that replace another, or that change nothing.
- ``idle_faults``: faults that left no trace in the log.
- ``leader_repairs``: a ``start`` or ``resume`` of a node that was not the leader.
- ``stale_waits``: a ``wait`` that was met before the fault above it.
- ``search``: applies these rules to a run, and finds the lines of the file.
- ``terminal``: applies ``conditions`` to the command ``wait``.
"""
