"""Recognition of a store that was built from the skeleton. Its text is never run or parsed."""

import re
from pathlib import Path
from typing import Final

from paxos.user_classes.source import roughly_decoded

_HANDLER: Final = re.compile(r"(?m)^[ \t]*def +on_request\b")
_USES_IO: Final = re.compile(r"\bio\b")
_PLUMBING: Final = re.compile(r"(?m)^[ \t]*def +(run_due|due_at)\b")
_MAIN_CALL: Final = re.compile(
    r"(?m)^(?:if .*:)?[ \t]*(?:\w+\.)*main\(\s*(?:\w+\.)*([A-Z]\w*)\s*\)"
)
_IMPORTS_LAB: Final = re.compile(r"(?m)^[ \t]*(from|import) +paxos\b")
_ROLE: Final = re.compile(r"Acceptor|Proposer|Learner")
_SUBCLASS: Final = re.compile(r"(?m)^[ \t]*class +(\w+) *\(([^)]{0,200})")


def is_store_file(path: Path) -> bool:
    """Return whether a file is a store, or one of the modules of its node or plumbing."""
    try:
        return path.is_file() and is_store(roughly_decoded(path.read_bytes()))
    except OSError:
        return False  # Loading the file will report the error.


def is_store(text: str) -> bool:
    """Return whether a text has a store's node, its plumbing, or the call that starts it."""
    return not extends_lab_role(text) and (has_node(text) or bool(_PLUMBING.search(text)))


def has_node(text: str) -> bool:
    """Return whether a store's file defines or starts a node, and so is more than plumbing."""
    return bool((_HANDLER.search(text) and _USES_IO.search(text)) or started_class(text))


def started_class(text: str) -> str:
    """Return the name of the class that a store passes to ``main``, or ""."""
    for name in _MAIN_CALL.findall(text):
        # A file of role classes may pass one of them to a function of the same name.
        if "Node" in name or not (_ROLE.search(name) or _IMPORTS_LAB.search(text)):
            return str(name)
    return ""


def extends_lab_role(text: str) -> bool:
    """Tell Paxos Lab's roles from a store's own classes and modules, which may have their names."""
    return bool(_IMPORTS_LAB.search(text)) and any(
        _ROLE.search(bases) and name != "Node" for name, bases in _SUBCLASS.findall(text)
    )
