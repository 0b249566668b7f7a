"""The first steps of an exported scenario, which choose the values that the live run found."""

from collections.abc import Iterator, Mapping
from typing import Any, Final

_NOTICE: Final = (
    "The live run used instances that it had not started. This run first chooses again each "
    "value that was known to be chosen there. It does not restore other votes or the ballots."
)


def with_earlier_choices(data: dict[str, Any], values: Mapping[str, str | None]) -> dict[str, Any]:
    """Add those steps to a scenario. ``values`` has each such instance's chosen value, if any."""
    names = [name for name in data.get("instances", ()) if name in values]
    if not names:
        return data
    steps: list[dict[str, Any]] = []
    for name in names:
        if not values[name]:
            continue
        request = {"at": "n1", "value": values[name], "instance": name, "name": name}
        steps.append({"propose": {**request, "background": True}})
        if data.get("manual"):
            steps += _deliveries(name, data["nodes"])
        steps += [{"await": name}, {"learned": {"by": "all", "instance": name}}]
    instances = list(dict.fromkeys([*names, *data["instances"]]))
    return data | {
        "instances": instances,
        "steps": steps + data["steps"],
        "notice": f"{data['notice']} {_NOTICE}",
    }


def _deliveries(instance: str, node_count: int) -> Iterator[dict[str, Any]]:
    """Yield the steps that deliver all messages of n1's first ballot."""
    nodes = [f"n{number}" for number in range(1, node_count + 1)]
    for kind in ("prepare", "promise", "accept", "accepted", "learn"):
        for node in nodes[1:] if kind == "learn" else nodes:
            source, to = (node, "n1") if kind in {"promise", "accepted"} else ("n1", node)
            message = {"kind": kind, "from": source, "to": to, "ballot": "1.n1"}
            yield {"deliver": {**message, "instance": instance}}
