"""Terminal output: the events of a run, its summary and its verdict."""
