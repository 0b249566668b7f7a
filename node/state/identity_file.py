"""The file through which ``format-all`` passes the cluster identity to the nodes.

A node sees only its own disk, so it cannot tell whether that disk belongs to this cluster.
``format-all`` sees all disks, and writes their most common identity to this file.
"""

from pathlib import Path

from node.config import BadConfiguration, parse_identity
from node.state.text_files import replace_text
from paxos.storage import StorageFailed


def write_identity(path: Path, identity: str) -> None:
    """Write the identity file; see :func:`replace_text`."""
    replace_text(path, f"{identity}\n")


def read_identity(path: Path) -> str:
    """Return the identity in the file, or "" if ``format-all`` has not written the file yet.

    Raises:
        StorageFailed: the file cannot be read, or does not contain an identity.
    """
    advice = "Run `node format-all` to write it again"
    try:
        return parse_identity(path.read_text(encoding="utf-8", errors="replace").strip())
    except FileNotFoundError:
        return ""
    except OSError as error:
        raise StorageFailed(f"{path} cannot be read: {error.strerror}. {advice}") from error
    except BadConfiguration as error:
        raise StorageFailed(f"the content of {path} {error}. {advice}") from error
