"""The content of ``algorithm.json``: the Python source behind each rule of the algorithm panel."""

import inspect
import textwrap
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

from orchestrator.course.assets.stories import variants_json
from orchestrator.utils.resources import CODE
from paxos.protocol.acceptor import Acceptor
from paxos.protocol.instance import Instance
from paxos.protocol.learner import Learner
from paxos.protocol.proposer import Proposer
from paxos.variants.clauses import CLAUSES, RULES

_HANDLERS: Final[dict[str, tuple[Callable[..., object], ...]]] = {
    "1a": (Proposer.begin, Proposer.on_nack, Proposer.on_patience),
    "1b": (Acceptor.on_prepare,),
    "2a": (Proposer.on_promise, Proposer._push, Proposer.highest_report),
    "2b": (Acceptor.on_accept,),
    "learn": (Learner.on_accepted, Learner.on_learn, Proposer.on_give_up),
    "restart": (Instance.recovered,),
}
"""The methods that implement each rule, in reading order."""


def algorithm_json() -> dict[str, Any]:
    """Return the handlers of each rule, and the clauses that each variant contradicts."""
    listed = variants_json()
    return {
        "v": 1,
        "rules": {rule: [*map(_handler, methods)] for rule, methods in _HANDLERS.items()},
        "variants": [_variant(variant) for variant in listed["variants"]],
        "multi_variants": [_variant(variant) for variant in listed["multi_variants"]],
    }


def _handler(method: Callable[..., object]) -> dict[str, Any]:
    lines, number = inspect.getsourcelines(method)
    return {
        "name": method.__qualname__,
        "where": Path(inspect.getfile(method)).relative_to(CODE).as_posix(),
        "line": number,
        "source": textwrap.dedent("".join(lines)),
    }


def _variant(variant: dict[str, Any]) -> dict[str, Any]:
    clauses = {rule.lower(): text for rule, text in CLAUSES[variant["name"]] if rule in RULES}
    return {
        "rules": [*clauses],
        "clauses": clauses,
        **{key: variant.get(key) for key in ("name", "change", "where", "diff")},
    }
