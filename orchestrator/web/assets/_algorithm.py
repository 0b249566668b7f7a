"""The content of ``algorithm.json``: the Python source behind each rule of the algorithm panel."""

import inspect
import textwrap
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

from orchestrator.utils.resources import CODE
from orchestrator.web.assets.stories import variants_json
from paxos.protocol.acceptor import Acceptor
from paxos.protocol.learner import Learner
from paxos.protocol.proposer import Proposer

_HANDLERS: Final[dict[str, tuple[Callable[..., object], ...]]] = {
    "1a": (Proposer.begin,),
    "1b": (Acceptor.on_prepare,),
    "2a": (Proposer.on_promise, Proposer._push, Proposer.highest_report),
    "2b": (Acceptor.on_accept,),
    "learn": (Learner.on_accepted, Learner.on_learn),
}
"""The methods that implement each rule, in reading order."""

_RULES_BY_PART: Final = {
    "acceptors": ("1b", "2b"),
    "proposers": ("1a",),
    "learners": ("learn",),
    "answers": ("learn",),
    # Both acceptor rules require that the state is on disk before the reply.
    "drivers": ("1b", "2b"),
    "storages": ("1b", "2b"),
}
"""The rules that a variant changes, by its group in ``paxos.variants.GROUPS``."""

_RULES_BY_FUNCTION: Final = {
    "on_prepare": ("1b",),
    "forget_promise": ("1b",),
    "on_promise": ("2a",),
    "highest_report": ("2a",),
    "quorum": ("2a", "learn"),
    "on_accept": ("2b",),
    "forget_accepted": ("2b",),
}
"""The rules that a variant changes, by its broken function. Overrides ``_RULES_BY_PART``."""


def algorithm_json() -> dict[str, Any]:
    """Return the handlers of each rule, and the rules that each variant changes."""
    return {
        "v": 1,
        "rules": {rule: [*map(_handler, methods)] for rule, methods in _HANDLERS.items()},
        "variants": [_variant(variant) for variant in variants_json()["variants"]],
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
    function = variant["handlers"][0]["name"] if variant["handlers"] else ""
    rules = _RULES_BY_FUNCTION.get(function, _RULES_BY_PART[variant["part"]])
    return {"rules": [*rules], **{key: variant[key] for key in ("name", "change", "where", "diff")}}
