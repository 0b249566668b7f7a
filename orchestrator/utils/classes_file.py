"""A snapshot of a user's file of role classes, as given with ``--classes``.

The file is read once. Every node and worker runs the snapshot, so an edit cannot change a run that
has started.
"""

import hashlib
from dataclasses import dataclass, field
from pathlib import Path

from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import object_in
from paxos.text import EncodingError
from paxos.user_classes.source import FILE_LIMIT_BYTES, decoded, rename_advice


class ClassesError(LabError):
    """An error in the user's code."""


@dataclass(frozen=True, slots=True)
class ClassesFile:
    """The name, hash and text of the file.

    Attributes:
        sha256: the hash of the file's bytes, as ``sha256sum`` prints it.
        text: the decoded source, without a byte order mark and with Unix line endings.
        path: the path as the user gave it, only for commands that are printed.
    """

    name: str
    sha256: str
    text: str = field(repr=False)
    path: str = field(default="", compare=False)

    @classmethod
    def of(cls, path: Path, data: bytes) -> ClassesFile:
        """Decode a file's bytes as the loader does."""
        return cls(path.name, hashlib.sha256(data).hexdigest(), decoded(data), str(path))

    @property
    def sentence(self) -> str:
        """A sentence that says whose code runs."""
        return f"Every node runs your classes from {self.name} (SHA-256 {self.sha256[:8]})."

    def as_json(self) -> dict[str, str]:
        """Return the value of ``classes`` in a run's record."""
        return {"name": self.name, "sha256": self.sha256, "text": self.text}

    def source(self) -> bytes:
        """Return the text for writing to a file."""
        return self.text.encode()


def classes_field(classes: ClassesFile | None) -> dict[str, dict[str, str]]:
    """Return the field to add to a run's record. A run of our own code has none."""
    return {} if classes is None else {"classes": classes.as_json()}


def classes_of_run(folder: Path) -> ClassesFile | None:
    """Return the classes that a run directory records, if it has any."""
    match object_in(folder / "run.json").get("classes"):
        case {"name": str(name), "sha256": str(sha256), "text": str(text)}:
            return ClassesFile(name, sha256, text)
        case _:
            return None


def read_snapshot(path: Path) -> ClassesFile:
    """Read a file without executing it.

    Raises:
        LabError: the file is missing or too large, or its code cannot be decoded.
    """
    try:
        if not path.is_file():
            problem = "is not a file" if path.exists() else "does not exist"
            if advice := rename_advice(path):
                raise LabError(f"{path} {problem}. {advice}")
            raise LabError(f"{path} {problem}; give the path of your Python file")
        with path.open("rb") as file:
            data = file.read(FILE_LIMIT_BYTES + 1)
    except OSError as error:
        raise LabError(f"{path} cannot be read: {error.strerror}") from error
    if len(data) > FILE_LIMIT_BYTES:
        raise LabError(
            f"{path} is larger than {FILE_LIMIT_BYTES // 1024} KiB; keep only your classes in it"
        )
    try:
        return ClassesFile.of(path, data)
    except EncodingError as error:
        raise LabError(f"{path}, line {error.line}: {error}") from error
