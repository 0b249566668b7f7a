"""The sandbox: runs a recipe on the simulator, in a browser tab or in CPython.

A *recipe* is a seed, a cluster size, an optional scenario or broken variant, and a list of
commands. Each command runs once the log has a certain number of events. A recipe is small enough
to fit in a URL, and produces the same log on every Python version. A *fork* of a recipe keeps the
commands up to some event and then adds a new command. Up to that event, the logs of the recipe
and of its fork are the same, byte for byte.

In reading order:

``recipe``          parsing and validation of a recipe;
``world``           a simulated cluster that can be interrupted at an event;
``takeover``        the switch to manual delivery in the middle of a run;
``multi``           the cluster and the switch for Multi-Paxos;
``play``            execution of a recipe;
``preconditions``   precondition checks for commands;
``held``            messages and timers that wait for manual delivery;
``export``          a recipe as a scenario, which ``replay`` runs;
``logs``            a run's metadata, and checking of an imported log;
``running``         the full result of a run, as the web UI shows it;
``whatif``          model checking from a point in a run;
``counterexample``  a counterexample as a recipe;
``user_code``       checking of a user's fix for a broken variant, or of answers to the exercises;
``api``             the JSON interface for the web worker and the server.

Part: the course.
"""

from collections.abc import Mapping
from typing import Any

from paxos.sandbox.logs import check_jsonl
from paxos.sandbox.recipe import SandboxError, Stories
from paxos.sandbox.running import fork as fork_among
from paxos.sandbox.running import run as run_to_bytes
from paxos.sandbox.stories import bundled_stories
from paxos.sandbox.user_code.repair import repair, variants
from paxos.sandbox.whatif import whatif

__all__ = [
    "SandboxError",
    "Stories",
    "bundled_stories",
    "check_jsonl",
    "fork",
    "repair",
    "run",
    "run_to_bytes",
    "variants",
    "whatif",
]


def fork(
    recipe: Mapping[str, Any],
    at: int,
    step: Mapping[str, Any],
    stories: Stories | None = None,
) -> dict[str, Any]:
    """Return a recipe that repeats a run up to an event, and then takes one new step.

    Args:
        recipe: the recipe to fork, as plain data. It is run to find the commands to keep.
        at: the number of events to keep.
        stories: the scenarios that a recipe may start with. Defaults to the bundled ones.

    Raises:
        SandboxError: the recipe is invalid.
    """
    return fork_among(recipe, at, step, bundled_stories() if stories is None else stories)


def run(recipe: object, stories: Stories | None = None) -> dict[str, Any]:
    """Run a recipe, and check the resulting log.

    Args:
        stories: the scenarios that a recipe may start with. Defaults to the bundled ones.

    Raises:
        SandboxError: the recipe is invalid.
    """
    result, data = run_to_bytes(recipe, bundled_stories() if stories is None else stories)
    return {"lines": data.decode("utf-8"), **result}
