"""``paxos-lab reach`` gives the answers that each release gave, in the same keys.

``test_released_data.py`` runs the scenario and the recipe that a release made from a question.
"""

import pytest

from tests.released.played import as_released, recorded
from tests.released.questions import ask
from tests.support.paths import RELEASED

FACTS = ("question", "possible", "chosen", "can_be_chosen", "obstacle")
"""The sentences may be reworded, and a later release may find another history."""
RECORDED = {
    f"{path.parent.name}-{question}": (question, row)
    for path in sorted(RELEASED.glob("[0-9]*/questions.json"))
    for question, row in recorded(path.parent, "questions").items()
}


def history_keys(answer):
    return {key for ballot in answer["history"] for key in ballot}


@pytest.mark.parametrize("name", RECORDED)
def test_question_gets_the_same_answer(name):
    question, then = RECORDED[name]
    now = ask(question)
    assert now["exit_code"] == then["exit_code"]
    facts = {key: then["answer"][key] for key in FACTS}
    assert as_released(facts, now["answer"]) == facts
    assert now["answer"].keys() >= then["answer"].keys()
    assert history_keys(now["answer"]) >= history_keys(then["answer"])
