"""The programs that the trial tests run, and a trial with a generous time limit."""

import sys
import time
from pathlib import Path

from orchestrator.trial.runner import Trial
from orchestrator.trial.targets.process import LocalProgram
from tests.support.paths import ROOT
from tests.support.skips import missing_tool
from tests.support.web.nodejs import node_path

HERE = Path(__file__).parent
EXAMPLES = ROOT / "examples"


def python(file, *words, **limits):
    """Return a Python program."""
    return LocalProgram([sys.executable, str(file), *words], **limits)


def javascript(file, *words):
    """Return a JavaScript program that can load the examples' packages from any directory."""
    packages = EXAMPLES / "node_modules"
    if not packages.is_dir():
        missing_tool("the examples' packages are missing: `make examples`")
    return LocalProgram([node_path(), str(file), *words], {"NODE_PATH": str(packages)})


def lab_node(*variant):
    """Return Paxos Lab's own node, or a broken variant of it."""
    return python(HERE / "lab_node.py", *variant)


def trial(program, serves=()):
    """Return a trial with time for all required work and none for optional work."""
    return Trial(program, 0, time.monotonic() + 170, frozenset(serves))
