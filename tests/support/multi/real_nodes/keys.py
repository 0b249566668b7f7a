"""Key files for ``paxos.multi.Node``, made with the command that its errors suggest."""

import shutil
import subprocess

from paxos.multi.network.key import HOW_TO_CREATE
from tests.support.skips import missing_tool


def create_key_file(folder):
    """Create ``cluster.pem`` in a folder, and return its path."""
    if shutil.which("openssl") is None:
        missing_tool("openssl is not installed")
    folder.mkdir(parents=True, exist_ok=True)
    command = HOW_TO_CREATE.partition(": ")[2]
    subprocess.run(["sh", "-c", command], cwd=folder, check=True, capture_output=True, timeout=60)
    return folder / "cluster.pem"
