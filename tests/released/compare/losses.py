"""The comparison of a case's outcome in a release with its outcome in the working tree."""

from collections.abc import Mapping
from typing import Any


def losses(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, str]:
    """Describe what a case has lost, under the keys ``run``, ``move``, ``reply`` and ``verdict``.

    The number and order of events may change, and what failed in the release cannot be lost.
    """
    if "error" in old:
        return {}
    if "error" in new:
        return {"run": new["error"]}
    found = {}
    if len(new["skipped"]) > len(old["skipped"]):
        found["move"] = _first_of(new["skipped"])
    replies = {reply["operation"]: reply for reply in new["replies"]}
    changed = [
        f"was {_shown(reply)}; is now {_shown(now) or 'missing'}"
        for reply in old["replies"]
        # A later release may add fields.
        if not reply.items() <= (now := replies.get(reply["operation"], {})).items()
    ]
    if changed:
        found["reply"] = _first_of(changed)
    if new["verdict"] != old["verdict"]:
        found["verdict"] = f"was {old['verdict']}; is now {new['verdict']}"
    return found


def _shown(reply: Mapping[str, Any]) -> str:
    return " ".join(f"{name}={value}" for name, value in reply.items())


def _first_of(texts: list[str]) -> str:
    return texts[0] + (f" (and {len(texts) - 1} more)" if len(texts) > 1 else "")
