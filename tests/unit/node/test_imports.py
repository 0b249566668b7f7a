"""A node and its disk commands import only what they use, because every start waits for them."""

import subprocess
import sys

FORMAT_AND_LIST_MODULES = """
import sys
from node.__main__ import main

code = main(sys.argv[1:])
print(code, *sys.modules)
"""


def test_formatting_disks_does_not_load_the_libraries_of_a_server(tmp_path):
    flags = ["--majority", "--cluster=test", "--members=n1,n2,n3", f"--root={tmp_path}"]
    done = subprocess.run(
        [sys.executable, "-c", FORMAT_AND_LIST_MODULES, "format-all", *flags],
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    )
    code, *modules = done.stdout.splitlines()[-1].split()
    assert code == "0"
    assert {"asyncio", "grpc", "structlog"}.isdisjoint(modules)


def test_server_does_not_import_the_loader_of_classes():
    done = subprocess.run(
        [sys.executable, "-c", "import sys, node.serve; print(*sys.modules)"],
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    )
    assert {"node.custom_roles", "paxos.user_classes"}.isdisjoint(done.stdout.split())
