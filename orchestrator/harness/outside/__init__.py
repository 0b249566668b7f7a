"""Faults that users inject into a run with Docker's own commands.

The engine is the source of truth. The reconciler compares the engine's state with the run's record
of faults, and records each difference as done outside the lab. The engine's events only trigger a
comparison, so a lost event delays it but cannot make the record wrong. Comparisons and commands
take turns on one thread, so the lab's own faults never show up as differences.

Part: the core.
"""
