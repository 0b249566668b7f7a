"""The two assignments that the grader knows: the exercises of Write Paxos, and the store."""

from dataclasses import dataclass
from typing import Final

from orchestrator.trial.classes.results import TOGETHER
from orchestrator.trial.store.stages import STAGES
from paxos.grading.exercises.file import FILE_NAME
from paxos.grading.exercises.texts import EXERCISES


@dataclass(frozen=True, eq=False)
class Assignment:
    """What the students were asked to submit, and the columns of their grades.

    Attributes:
        name: the value of ``--only`` that selects it.
        unit: the word for one of its parts.
        file_name: the name of the file from which the students start.
        parts: the title of each part, by the name of its column.
        has_together: whether a last column checks all parts together.
    """

    name: str
    title: str
    unit: str
    file_name: str
    parts: dict[str, str]
    has_together: bool = False

    @property
    def columns(self) -> list[str]:
        """The names of all results of a student who passes."""
        return [*self.parts, TOGETHER] if self.has_together else list(self.parts)


WRITE_PAXOS: Final = Assignment(
    "exercise",
    "Write Paxos",
    "exercise",
    FILE_NAME,
    {exercise.name: f"`{exercise.name}`" for exercise in EXERCISES},
    has_together=True,
)
STORE: Final = Assignment(
    "store", "Build a store", "stage", "store.py", {stage.name: stage.title for stage in STAGES}
)
ASSIGNMENTS: Final = {assignment.name: assignment for assignment in (WRITE_PAXOS, STORE)}
