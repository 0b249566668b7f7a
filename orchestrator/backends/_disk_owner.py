"""Detection of a disk that a node may not use, because its files belong to another user."""

import os
import shlex
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from node.state.files import LOCK
from orchestrator.utils.paths import Places

if TYPE_CHECKING:
    from tarfile import TarInfo

NODE_USER: Final = 10_001
"""The user ID that owns a node's files in its container."""

OWNER_PROBLEM: Final = "owner_problem"
"""The key of :func:`volume_problem`'s result in the contents of a copied disk."""


def directory_problem(folder: Path) -> str:
    """Return why this user's nodes may not write to a directory, or "" if its owner is no issue."""
    for path in (folder, folder / LOCK):
        is_denied = os.access(path, os.F_OK) and not os.access(path, os.W_OK)
        if is_denied and (owner := path.stat().st_uid) != os.geteuid():
            fix = f"sudo chown -R {os.geteuid()} {shlex.quote(Places.shown(folder))}"
            return _problem(Places.shown(path), owner, os.geteuid(), fix)
    return ""


def denied_file(members: Iterable["TarInfo"]) -> "TarInfo | None":
    """Find another user's file that a node may not use, in an archive of its state directory."""
    for member in members:
        name = member.name.partition("/")[2]
        # A start replaces the last segment, so it needs to write only to the directory and the lock.
        needed = os.W_OK if name in {"", LOCK} else os.R_OK if name.startswith("segment") else 0
        allowed = member.mode >> 3 if member.gid == NODE_USER else member.mode
        if member.uid != NODE_USER and needed & ~allowed:
            return member
    return None


def volume_problem(denied: "TarInfo", container: Mapping[str, Any], folder: str) -> str:
    """Name the owner of a file in a container's volume, and the command that corrects it."""
    volume = next(it.get("Name") for it in container["Mounts"] if it["Destination"] == folder)
    user = f"{NODE_USER}:{NODE_USER}"
    if not volume or container["Config"]["User"] != user:
        return ""  # An override file has changed the mount or the user.
    image = container["Config"]["Image"]
    fix = f"docker run --rm -u 0 -v {volume}:{folder} --entrypoint chown {image} -R {user} {folder}"
    return _problem(f"/{denied.name}", denied.uid, NODE_USER, fix)


def _problem(path: str, owner: int, user: int, fix: str) -> str:
    name = f"user {owner}" if owner else "root"
    return f"{path} belongs to {name}, so the node (user {user}) cannot start; run `{fix}`"
