"""Durable writes of the small text files that are kept beside the nodes' records."""

import secrets
from pathlib import Path

from node.state.files import sync_folder
from paxos.storage import StorageFailed
from paxos.storage.fsync import sync_content


def replace_text(path: Path, text: str) -> None:
    """Replace a file atomically, because a node may be starting at the same time.

    Raises:
        StorageFailed: the file cannot be written.
    """
    draft = path.with_name(f".{path.name}.{secrets.token_hex(4)}")
    try:
        with draft.open("w", encoding="utf-8") as file:
            file.write(text)
            file.flush()
            sync_content(file.fileno())
        draft.replace(path)
        sync_folder(path.parent)
    except OSError as error:
        raise StorageFailed(f"{path} cannot be written: {error.strerror}") from error
