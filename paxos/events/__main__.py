"""Generator of the event table at the end of ``docs/reference/log-format.md``.

Run ``python -m paxos.events`` after changing the catalogue. A test checks that the
document matches the output.
"""

from typing import Final

from paxos.events.lines import CATALOGUE

_COMMON_TYPES: Final = {
    "cause?": "line",
    "behind?": "object",
    "before?": "state",
    "after?": "state",
    "ignored?": "text",
}
"""The fields that the page describes once, above the table."""


def reference() -> str:
    """Return a Markdown table of the events, with their fields and meanings."""
    rows = ["| Event | Fields | Meaning |", "|---|---|---|"]
    for event, entry in CATALOGUE["events"].items():
        fields = ", ".join(_field(name, kind) for name, kind in entry["fields"].items())
        rows.append(f"| `{event}` | {fields} | {entry['means']} |")
    types = [f"- *{name}*: {meaning}." for name, meaning in CATALOGUE["types"].items()]
    return "\n".join([*rows, "", "Types of fields:", "", *types]) + "\n"


def _field(name: str, kind: str) -> str:
    is_implied = kind in (name.removesuffix("?"), _COMMON_TYPES.get(name))
    return f"`{name}`" if is_implied else f"`{name}` {kind}"


if __name__ == "__main__":
    print(reference(), end="")  # noqa: T201 - printing is what it is for.
