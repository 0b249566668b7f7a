"""Short descriptions of commands, results and batches, for the sentences of a verdict."""

from collections import Counter
from collections.abc import Iterable
from typing import Final

from paxos.checker.history import quoted
from paxos.events import Line, line_id, logged_value, show

_LISTED_COUNT: Final = 2
"""How many commands of a batch are shown."""
_KEY_LENGTH: Final = 60


def name_text(command: Line) -> str:
    """Format the name of a command or of its result."""
    return f"command {command['number']} of session {show('value', command['session'])}"


def command_text(command: Line) -> str:
    """Format a command, for example ``put 'a' = '1'``."""
    value = command.get("value")
    if isinstance(value, str):
        value = logged_value(value)
    value = "" if value is None else f" = {quoted(value)}"
    return f"{show('op', command['op']):.20} {_quoted_key(command['key'])}{value}"


def key_text(key: str) -> str:
    """Format a key for a sentence. It is quoted unless it is one short word."""
    return key if key.isascii() and key.isalnum() and len(key) <= _KEY_LENGTH else _quoted_key(key)


def _quoted_key(key: str) -> str:
    return show("value", key if len(key) <= _KEY_LENGTH else f"{key[: _KEY_LENGTH - 1]}…")


def result_text(result: Line) -> str:
    """Format a result of the store, or what a client received."""
    parts = [f"{result.get('status', 'ok'):.40}"]
    if "revision" in result:
        parts.append(f"revision {result['revision']}")
    if entry := result.get("entry"):
        parts.append(
            f"found {show('value', entry['value'])} (version {entry['version']}, "
            f"created {entry['created']}, modified {entry['modified']})"
        )
    elif "value" in result:
        parts.append(f"found {show('value', result['value'])}")
    elif "key_count" in result:
        parts.append(f"{result['key_count']} keys with the digest {result.get('digest', ''):.12}")
    elif "found" in result:
        parts.append("key found" if result["found"] else "nothing found")
    if result.get("repeated"):
        parts.append("as a repeat")
    return f"[{', '.join(parts)}]"


def with_batch_labels(sentence: str, opened: Iterable[Line]) -> str:
    """Replace a slot's values in a sentence with their commands, such as ``[get 'a']``.

    Args:
        opened: the slot's ``slot_opened`` events. Values that would look alike are told apart
            by the event that first proposed each.
    """
    first: dict[str, Line] = {}
    for line in opened:
        first.setdefault(quoted(line["value"]), line)
    counts = Counter(_label(line["commands"]) for line in first.values())
    for text, line in first.items():
        label = _label(line["commands"])
        if counts[label] > 1:
            label = f"{label[:-1]}, proposed in {line_id(line)}]"
        sentence = sentence.replace(text, label)
    return sentence


def _label(commands: list[Line]) -> str:
    listed = [command_text(command) for command in commands[:_LISTED_COUNT]]
    if len(commands) > _LISTED_COUNT:
        listed.append(f"and {len(commands) - _LISTED_COUNT} more")
    return f"[{', '.join(listed) or 'no-op'}]"
