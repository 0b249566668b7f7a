"""The real ``etcdctl``, pointed at a test's own loopback ports."""

import os
import shutil
import subprocess

import pytest

needs_etcdctl = pytest.mark.skipif(not shutil.which("etcdctl"), reason="etcdctl is not installed")


def etcdctl(port: int, *words: str, code: int = 0) -> list[str]:
    """Run a command against one node, assert its exit code, and return its output or error."""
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
    assert done.returncode == code, done.stderr
    return (done.stderr if code else done.stdout).splitlines()
