"""A release's ``paxos.multi``, taken from the git history, which opens disks in another process."""

import io
import shutil
import subprocess
import sys
import zipfile

import pytest

from tests.support.paths import ROOT

RELEASED_START = """
import sys
from paxos import multi, storage

for path in sys.argv[1:]:
    try:
        if path.endswith(".record"):
            multi.Replica(2, 3, [open(path, "rb").read()])
        elif path.endswith(".message"):
            multi.Replica(2, 3, []).receive(0, open(path, "rb").read())
        else:
            multi.Disk(path, int(path[-1]), 3, create=True).close()
        print("opened")
    except (storage.Unsupported, ValueError) as error:
        assert "version" in str(error), error
        print("refused")
"""


def unpack_release(commit, folder):
    """Return a function that gives paths to a release, and returns its verdict on each."""

    def start(*paths):
        argv = [sys.executable, "-c", RELEASED_START, *paths]
        return subprocess.check_output(argv, cwd=folder, text=True).split()

    words = ["git", "archive", "--format=zip", commit, "paxos"]
    archive = shutil.which("git") and subprocess.run(
        words, cwd=ROOT, capture_output=True, check=False
    )
    if not archive or archive.returncode != 0:
        pytest.skip("the git history with the releases is not available")
    with zipfile.ZipFile(io.BytesIO(archive.stdout)) as files:
        files.extractall(folder)
    return start
