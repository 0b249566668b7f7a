"""Live runs: a real cluster that the web UI and the terminal control step by step."""
