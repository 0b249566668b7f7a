"""Loading of a user's role classes into this process, for ``--classes``."""

import contextlib
import sys
import tempfile
from functools import cache
from pathlib import Path

from node import custom_roles
from orchestrator.utils._classes_file import ClassesFile
from orchestrator.utils.errors import LabError
from paxos._exercises.file import empty_exercises
from paxos._exercises.texts import label
from paxos.protocol import Roles


@cache
def load_roles(classes: ClassesFile) -> Roles:
    """Execute a snapshot, and return its roles.

    Raises:
        LabError: the file fails to run, has no usable class, or has an empty exercise.
    """
    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(sys.stderr):
        path = Path(folder, classes.name)
        path.write_bytes(classes.source())
        try:
            found = custom_roles.load(path)
        except custom_roles.BadClass as error:
            raise LabError(str(error)) from error
    if empty := empty_exercises(classes.text):
        raise LabError(f"Still empty in {classes.name}: {', '.join(map(label, empty))}.")
    return Roles(**found)
