"""The real ``etcdctl``, pointed at a test's own loopback ports."""

import os
import shutil
import subprocess

import pytest

needs_etcdctl = pytest.mark.skipif(not shutil.which("etcdctl"), reason="etcdctl is not installed")


def etcdctl(port: int, *words: str) -> list[str]:
    """Run a command that must succeed against one node, and return the lines of its output."""
    limits = ["--command-timeout", "60s", "--dial-timeout", "60s"]
    done = subprocess.run(
        ["etcdctl", "--endpoints", f"127.0.0.1:{port}", *limits, *words],
        # The user's own ETCDCTL_ settings and proxies must not apply.
        env={"PATH": os.environ["PATH"], "ETCDCTL_API": "3"},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()
