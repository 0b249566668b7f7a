"""The names of a site's marker file, and of its folders that are named by their content."""

import hashlib
from pathlib import Path
from typing import Final

MARK: Final = ".paxos-lab-site"
"""The marker file of a generated site. It lists the files that the export made."""

HASH_LENGTH: Final = 12


def content_hash(folder: Path) -> str:
    """Return a hash of the names and contents of a folder's files."""
    digest = hashlib.sha256()
    for path in sorted(folder.rglob("*")):
        if path.is_file():
            with path.open("rb") as file:
                digest.update(bytes(path.relative_to(folder)) + b"\0")
                digest.update(hashlib.file_digest(file, "sha256").digest())
    return digest.hexdigest()[:HASH_LENGTH]
