"""The worker's check of one exercise: the student's method, with our code for everything else."""

import inspect
from pathlib import Path

from orchestrator.trial.classes._results import ExerciseResult, Grade
from orchestrator.trial.classes._shared_checks import check_rules
from orchestrator.trial.classes.purity import Guard
from orchestrator.trial.report import Outcome
from paxos._exercises.file import SUPPLIED, fill_in, role_classes
from paxos._exercises.missing import Missing, borrowed_answer, missing_exercises
from paxos._exercises.texts import EXERCISES, Exercise
from paxos.protocol import ROLES, Learner, Roles


class AnswerGuard(Guard):
    """A guard that lets our code stand in for the missing exercises, and records whose code runs.

    Attributes:
        requires_all: whether to expect the exercises in any file.
        exercise: the only answer that the next ``load`` keeps, or ``None`` to keep all.
        missing: the exercises that had no answer at the last ``load``.
        methods: the user's methods that the last ``load`` kept.
    """

    def __init__(self, path: Path, *, requires_all: bool) -> None:
        super().__init__(path)
        self.requires_all = requires_all
        self.exercise: Exercise | None = None
        self.missing: list[Missing] = []
        self.methods: list[str] = []
        self._replaced: set[str] = set()

    def _prepare(self, text: str, classes: list[type]) -> None:
        others = [one for one in EXERCISES if self.exercise not in (None, one)]
        fill_in(classes, others)
        self.missing = missing_exercises(text, classes, requires_all=self.requires_all)
        replaced = [*others, *(one.exercise for one in self.missing)]
        fill_in(classes, replaced)
        # The loader refuses a class that overrides nothing, which would cost the other exercises
        # their results. Only a learner can be left so, because its exercise is not a handler.
        for own in classes if self.missing else ():
            if issubclass(own, Learner):
                own.on_accepted = own.on_accepted  # type: ignore[method-assign]
        self._replaced, self.methods = {one.name for one in replaced}, []

    def _wrap_handlers(self, role: str, kind: type) -> None:
        base = getattr(ROLES, role)
        answers = {one.name for one in EXERCISES if role_classes([kind], one)}
        for owner in kind.__mro__[: kind.__mro__.index(base)]:
            self.methods += [
                f"{owner.__name__}.{name}"
                for name, member in vars(owner).items()
                if (name in answers or hasattr(base, name))
                and name not in self._replaced
                and member is not getattr(base, name, None)
                and _is_written_by_user(name, member)
            ]
        super()._wrap_handlers(role, kind)


def _is_written_by_user(name: str, member: object) -> bool:
    is_code = inspect.isroutine(member) or isinstance(member, property)
    is_supplied = (member.__doc__ or "").startswith(SUPPLIED)
    return is_code and not is_supplied and not name.startswith("__")


def missing_result(missing: Missing, path: Path) -> ExerciseResult:
    """Return the result of an exercise that has no answer."""
    sentence = missing.sentence(path.name)
    return ExerciseResult(Outcome.UNUSABLE, missing.reason, sentence=sentence, grade=Grade.MISSING)


def check_answer(guard: AnswerGuard, exercise: Exercise) -> ExerciseResult:
    """Load the file again with only this answer, and run the checks of "Write Paxos" on it.

    Raises:
        BadClass: the answer raised an exception, or is not a pure function.
    """
    guard.exercise = exercise
    classes = guard.load()
    assert guard.snapshot is not None, "the file is loaded"
    missing = next((one for one in guard.missing if one.exercise is exercise), None)
    if missing := missing or borrowed_answer(guard.snapshot.text, exercise):
        return missing_result(missing, guard.path)
    own = classes[exercise.role]
    result = check_rules(Roles(**{exercise.role: own}), exercise=exercise, shows_harm=False)
    guard.ask_again()
    methods = [f"{own.__name__}.{exercise.name}"]
    if result.outcome is Outcome.KEPT:
        return ExerciseResult(Outcome.KEPT, exercise.title, methods=methods, grade=Grade.PASSED)
    return ExerciseResult(**vars(result), methods=methods, grade=Grade.FAILED)
