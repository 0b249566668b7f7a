"""The strangers' programs that tests try, and a trial that no clock ends."""

import sys
import time
from pathlib import Path

from orchestrator.trial.runner import Trial
from orchestrator.trial.targets.process import LocalProgram
from tests.support.paths import ROOT
from tests.support.web.nodejs import node_path, without

HERE = Path(__file__).parent
EXAMPLES = ROOT / "examples"


def python(file, *words, **limits):
    """A program in Python."""
    return LocalProgram([sys.executable, str(file), *words], **limits)


def javascript(file, *words):
    """A program in JavaScript, wherever it lies, with the examples' packages."""
    packages = EXAMPLES / "node_modules"
    if not packages.is_dir():
        without("the examples' packages are missing: `make examples`")
    return LocalProgram([node_path(), str(file), *words], {"NODE_PATH": str(packages)})


def lab_node(*variant):
    """The lab's own node, or a broken variant of it."""
    return python(HERE / "lab_node.py", *variant)


def trial(program, serves=()):
    """With time for all that must be done, and for nothing else."""
    return Trial(program, 0, time.monotonic() + 170, frozenset(serves))
