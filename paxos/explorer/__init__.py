"""Bounded model checker that runs the same protocol classes as the real nodes.

``model``            the bounds of a search;
``node``             the state of one node and its transitions;
``rules``            R1 to R7, agreement, validity, and the reachability properties;
``summaries``        the facts about a node that the rules read;
``coverage``         the properties that a model's bounds are too small to test;
``actions``          the actions at a node, and their costs;
``local_steps``      the actions that are possible in a node's state;
``tables``           transition tables over numbered node states: a ``node_table`` for each node;
``numbering``        numbers for objects, and bit sets;
``breadth_first``    the search loop, its progress and its result;
``counterexample``   conversion of a counterexample to a scenario;
``plain_engine``     the reference engine, which needs only the standard library;
``arrays``           the numpy engine, which visits millions of states a second;
``reduced``          a search that drops ``dead_messages``, which can no longer have an effect;
``reduced_arrays``   the same search in the numpy engine;
``delivery_orders``  a search of all orders in which requests reach one acceptor;
``from_state``       a search that starts from a given state;
``choosable_values`` a smaller search for the values that can still be chosen;
``messages``         the model of ``Paxos.tla``, whose state counts are published;
``multi``            the model checker for Multi-Paxos.

``docs/how-to/model-check-and-fuzz.md`` describes the model and its use.

Part: the bug finders.
"""

from collections.abc import Collection

from paxos.explorer.actions import Action, Envelope
from paxos.explorer.breadth_first import Ended, Explored, Move, Progress, Search, Trace, Watch
from paxos.explorer.dead_messages import NotReducible
from paxos.explorer.model import MODELS, VALUES, Model, ModelError, ProtocolUnderTest
from paxos.explorer.plain_engine import PlainSearch
from paxos.explorer.reduced import ReducedSearch
from paxos.explorer.rules import ALWAYS, TITLES
from paxos.explorer.tables import Tables

ENGINES = ("plain", "arrays")


def explore(
    model: Model,
    under_test: ProtocolUnderTest | None = None,
    *,
    engine: str = "",
    until: Collection[str] = (),
    limit: int = 200_000_000,
    watch: Watch | None = None,
) -> Explored:
    """Visit every state of a model, breadth-first.

    Args:
        under_test: the protocol under test; the correct one by default.
        engine: ``plain`` or ``arrays``; by default ``arrays`` if numpy can be loaded.
        until: stop at the first level at which one of these properties is violated or reached.
        limit: stop once the number of states visited exceeds this limit.
        watch: called periodically; the search stops when it returns false.

    Raises:
        ModelError: the engine is unavailable, or the model is too large for it.
        NotReducible: the model drops *dead* messages (see ``reduced``), and one of them had an
            effect.
    """
    return search(model, under_test, engine).run(until, limit, watch)


def search(model: Model, under_test: ProtocolUnderTest | None = None, engine: str = "") -> Search:
    """Create a search without starting it; see :func:`explore`."""
    tables = Tables(model, under_test or ProtocolUnderTest())
    plain = ReducedSearch if model.reduced else PlainSearch
    if engine == "plain":
        return plain(tables)
    if engine in {"", "arrays"}:
        # numpy may be installed and fail to load if it was built for another CPU or Python.
        try:
            from paxos.explorer.arrays import ArraySearch  # noqa: PLC0415
            from paxos.explorer.reduced_arrays import ReducedArraySearch  # noqa: PLC0415
        except (ImportError, RuntimeError) as error:
            if engine:
                raise ModelError(
                    "the engine `arrays` needs numpy, which is not installed or failed to load; "
                    "use --engine plain"
                ) from error
            return plain(tables)
        return ReducedArraySearch(tables) if model.reduced else ArraySearch(tables)
    raise ModelError(f"unknown engine {engine!r}; use {' or '.join(ENGINES)}")


__all__ = [
    "ALWAYS",
    "ENGINES",
    "MODELS",
    "TITLES",
    "VALUES",
    "Action",
    "Ended",
    "Envelope",
    "Explored",
    "Model",
    "ModelError",
    "Move",
    "NotReducible",
    "Progress",
    "ProtocolUnderTest",
    "Search",
    "Tables",
    "Trace",
    "Watch",
    "explore",
    "search",
]
