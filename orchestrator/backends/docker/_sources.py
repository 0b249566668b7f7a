"""A digest of the files that the node images are built from.

An image carries the digest as a label, so an image that is up to date need not be built again.
"""

import hashlib
from collections.abc import Iterator
from pathlib import Path
from typing import Final

SOURCES_LABEL: Final = "lab.paxos.sources"

# The wheelhouse is left out, because node/requirements.txt determines its contents.
_SOURCES: Final = ("Dockerfile", ".dockerignore", "node", "paxos")


def sources_digest(root: Path, *settings: str) -> str:
    """Return a digest of the source files' names and contents, and of the build's settings."""
    digest = hashlib.sha256(repr(settings).encode())
    for path in sorted(_files(root)):
        digest.update(bytes(path.relative_to(root)) + b"\0")
        digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


def _files(root: Path) -> Iterator[Path]:
    """Yield the source files, without the bytecode that ``.dockerignore`` excludes."""
    for name in _SOURCES:
        for path in (root / name, *(root / name).rglob("*")):
            is_bytecode = path.parent.name == "__pycache__" or path.suffix in {".pyc", ".pyo"}
            if path.is_file() and not is_bytecode:
                yield path
