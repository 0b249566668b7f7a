"""The binary index of a run's log, ``columns.bin``, which the web UI uses for long runs."""
