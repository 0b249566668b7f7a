"""Generator of the event table at the end of ``docs/reference/log-format.md``.

Run ``python -m paxos.events`` after changing the catalogue. A test checks that the
document matches the output.
"""

from paxos.events.lines import CATALOGUE


def reference() -> str:
    """Return a Markdown table of the events, with their fields and meanings."""
    rows = ["| Event | Fields | Meaning |", "|---|---|---|"]
    for event, entry in CATALOGUE["events"].items():
        fields = ", ".join(f"`{name}` {kind}" for name, kind in entry["fields"].items())
        rows.append(f"| `{event}` | {fields} | {entry['means']} |")
    types = [f"- *{name}*: {meaning}." for name, meaning in CATALOGUE["types"].items()]
    return "\n".join([*rows, "", "Types of fields:", "", *types]) + "\n"


if __name__ == "__main__":
    print(reference(), end="")  # noqa: T201 - printing is what it is for.
