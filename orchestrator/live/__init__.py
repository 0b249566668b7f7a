"""Live runs: a real cluster that the web UI and the terminal control step by step.

A daemon's ``controller`` owns the current ``run``, which gets its cluster from ``run_source``.
``commands`` parses the commands, and ``terminal_api`` receives those of the CLI. ``recording`` writes
the log, ``ending`` saves and checks it, and ``scenario_export`` turns the commands into a scenario
file. Before a run starts, ``offer`` tells the web UI which cluster it would use.

Part: the page.
"""
