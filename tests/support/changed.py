"""Prints the test paths for the files changed since a commit, for ``make test-changed``.

The table names the tests that a change is most likely to outdate, not all that it can break.
"""

import subprocess
import sys
from pathlib import Path

TESTS_OF = {
    "paxos/": "unit/paxos project",
    "paxos/_multi/": "unit/paxos integration/multi_node project",
    "paxos/events/": "unit project",
    "paxos/explorer/": "unit/paxos integration/cli integration/verification",
    "paxos/lab/": "unit/paxos integration/cluster project",
    "paxos/multi/": "unit/paxos/multi integration/cluster/test_bank_example.py project",
    "paxos/sandbox/": "unit/paxos/sandbox browser/sandbox project",
    "node/": "unit/node integration/node integration/multi_node",
    "proto/": "integration/node project",
    "orchestrator/": "unit/orchestrator integration/cli integration/cluster",
    "orchestrator/backends/docker/": "unit/orchestrator docker",
    "orchestrator/harness/_outside/": "docker/test_outside_faults.py",
    "orchestrator/trial/": "unit/orchestrator/try_kv integration/trial",
    "orchestrator/verification/": "unit/orchestrator integration/cli integration/verification",
    "orchestrator/live/": "unit/orchestrator integration/server integration/cli browser/live",
    "orchestrator/web/": "unit/orchestrator integration/server browser/live",
    "orchestrator/web/assets/": "unit/orchestrator integration/server integration/cli",
    "web/": "unit/web browser",
    "scenarios/": "unit/paxos/scenario unit/orchestrator integration/cluster/test_scenarios.py",
    "examples/": "integration/trial integration/cluster/test_bank_example.py project",
    "Dockerfile": "docker",
    "docker-compose": "docker",
    "tests/support/web/": "unit/web browser",
    "tests/support/trial/": "integration/trial",
    "tests/support/": "unit integration",
    "tests/data/": "unit",
    "": "project",
}
"""Paths in ``tests/``, by the start of a changed file's path. The longest match counts."""


def changed_files(root, commit):
    """Return the files that differ from a commit, including uncommitted and new ones."""
    names = []
    for words in (
        ["diff", "-z", "--name-only", "--no-renames", "--end-of-options", commit, "--"],
        ["ls-files", "-z", "--others", "--exclude-standard"],
    ):
        done = subprocess.run(
            ["git", *words], cwd=root, capture_output=True, text=True, check=False
        )
        if done.returncode:
            reason = done.stderr.partition("\n")[0]
            sys.exit(f"cannot compare with {commit!r} ({reason}); name a commit, as in SINCE=main")
        names += filter(None, done.stdout.split("\0"))
    return names


def paths_for(root, names):
    """Return the test files and folders for changed files. None of them contains another."""
    paths = set()
    for name in names:
        if name.startswith("tests/") and Path(name).match("test_*.py"):
            paths |= {name} if (root / name).exists() else set()
        else:
            start = max(filter(name.startswith, TESTS_OF), key=len)
            paths |= {f"tests/{one}" for one in TESTS_OF[start].split()}
    return sorted(one for one in paths if paths.isdisjoint(map(str, Path(one).parents)))


if __name__ == "__main__":
    print(*paths_for(Path(), changed_files(Path(), sys.argv[1])))  # noqa: T201
