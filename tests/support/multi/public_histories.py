"""Histories with known answers, from github.com/anishathalye/porcupine.

The files are not part of this project. CONTRIBUTING.md says how to get them.
"""

import os
from pathlib import Path

import pytest

from tests.support.paths import ROOT

FOLDER = Path(os.environ.get("PORCUPINE_TEST_DATA") or ROOT.parent / "shared" / "histories")
LINEARIZABLE_LOGS = "2 5 7 18 25 31 38 45 48 49 51 53 56 67 75 76 80 87 92 98 100 101 102"
"""The numbers of the Jepsen logs that Porcupine's tests expect to be linearizable."""

needs_histories = pytest.mark.skipif(
    not FOLDER.is_dir(), reason="needs Porcupine's test data; see CONTRIBUTING.md"
)


def known_histories():
    """Return the name of each file, its model, and whether it is linearizable."""
    linearizable = {f"etcd_{number:0>3}" for number in LINEARIZABLE_LOGS.split()}
    return [
        (f"{folder}/{path.name}", model, path.stem in linearizable or path.stem.endswith("-ok"))
        for folder, model in (("jepsen", "register"), ("kv", "append"))
        for path in sorted((FOLDER / folder).glob("*.*"))
        # This log has no answer, because its cluster did not start.
        if path.stem != "etcd_095"
    ]
