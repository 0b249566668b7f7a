"""Message filters in a live run: their default names, their direction and their description."""

import itertools
from collections.abc import Collection, Mapping
from typing import Any

from orchestrator.live.refusal import Refusal
from orchestrator.utils.command_hints import typed
from paxos.scenario import model as do


def with_filter_name(
    verb: str, fields: Mapping[str, Any], taken: Collection[str]
) -> dict[str, Any]:
    """Give a filter that has no name the first free one of ``drop-1``, ``drop-2`` and so on."""
    numbered = (f"{verb.replace('_', '-')}-{number}" for number in itertools.count(1))
    return {"name": next(name for name in numbered if name not in taken), **fields}


def with_only_hold(fields: Mapping[str, Any], rules: Collection[do.GateRule]) -> dict[str, Any]:
    """Make a ``release`` without a name refer to the only active ``hold``.

    Raises:
        Refusal: there is no such filter, or there are several.
    """
    if "name" in fields:
        return dict(fields)
    holds = [rule.name for rule in rules if rule.action == "hold"]
    if not holds:
        raise Refusal(409, "No hold filter is active.")
    if len(holds) > 1:
        listed = ", ".join(map(repr, holds))
        raise Refusal(409, f"Several hold filters are active: name one of {listed}.")
    return {"name": holds[0], **fields}


def require_direction(cut: do.GateRule, members: tuple[str, ...]) -> None:
    """Reject a one-way cut that cuts no link in only one direction.

    Scenario files and recipes may have such a step, because stored ones must still run.
    """
    ways = set(cut.ways(members))
    if all((receiver, sender) in ways for sender, receiver in ways):
        raise Refusal(
            400,
            typed(
                "A one-way cut needs a direction: senders and receivers that differ. For example, "
                "`paxos-lab cut-one-way n1 n2` cuts from n1 to n2. To lose messages in both "
                "directions, use `cut`, `isolate` or `drop 100`."
            ),
        )


def describe_filter(rule: do.GateRule, instances: Mapping[str, int]) -> str:
    """Describe the messages that a filter acts on. Unlike the log's text, it has the instance."""
    text = do.gate_text(rule)
    return text if rule.instance is None else f"{text}, only in instance {instances[rule.instance]}"
