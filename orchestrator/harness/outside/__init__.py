"""Faults that users inject into a run with Docker's own commands.

The engine is the source of truth. The reconciler compares the engine's state with the run's record
of faults, and records each difference as done outside the lab. The engine's events only trigger a
comparison, so a lost event delays it but cannot make the record wrong. Comparisons and commands
take turns on one thread, so the lab's own faults never show up as differences.

Such a fault is logged with the mechanism ``outside``. A pause that ends before the next comparison
is not logged, and several restarts between two comparisons count as one. A node that was
started outside the lab gets the run's message faults and settings as soon as it answers.
Fuzzing and benchmarks do not follow Docker commands.

Part: the core.
"""
