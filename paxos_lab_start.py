"""The entry point of an installed ``paxos-lab``, named so that no user module shadows it.

Python searches ``PYTHONPATH`` before the installed packages, so a user's own ``orchestrator.py``
would otherwise be imported instead of ours.
"""

# Importing pathlib would take longer than everything else here.
# ruff: noqa: PTH100, PTH120
import os
import signal
import sys


def main() -> None:
    """Run the command line of the installation that contains this module."""
    # During start-up, Ctrl-C exits silently.
    usual = signal.signal(signal.SIGINT, signal.SIG_DFL)
    here = os.path.dirname(os.path.abspath(__file__))
    sys.path.insert(0, here)
    # Importing the package also fixes the search order for all other packages.
    import orchestrator  # noqa: F401, PLC0415 - nothing may come before the handler

    sys.path.remove(here)
    from orchestrator.__main__ import main as run  # noqa: PLC0415 - as above

    signal.signal(signal.SIGINT, usual)
    run()
