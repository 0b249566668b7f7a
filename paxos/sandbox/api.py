"""The sandbox's JSON interface. The web worker and the server use the sandbox only through it.

A request is an object whose ``do`` names the operation. Its other keys are arguments. A response is
``{"ok": true, "result": ...}`` or ``{"ok": false, "error": message}``. A run's log can be large,
so it is returned separately as bytes, which avoids copying it.

If an error is in another exercise than the checked one, the response also has ``atFault``: the name
of that ``exercise``, and the ``error`` as its own editor shows it.
"""

import hashlib
import json
from collections.abc import Callable, Mapping
from textwrap import shorten
from typing import Any, Final

from paxos.events.rules import OWN_CLASSES
from paxos.grading.exercises.file import FILE_NAME, empty_exercises
from paxos.limits import LimitError, check_json
from paxos.protocol import node_name
from paxos.reach.answer import answer as answer_question
from paxos.reach.question import Question, QuestionError, read_table
from paxos.runner.recipe_commands import MAX_EVENTS, MAX_TEXT_CHARS
from paxos.sandbox.logs import check_jsonl
from paxos.sandbox.own_implementation import using_roles
from paxos.sandbox.recipe import VERSION, SandboxError, Stories, quoted, read_recipe
from paxos.sandbox.running import played, run
from paxos.sandbox.stories import bundled_stories
from paxos.sandbox.user_code.answers import ExerciseError, file_text, guarded_roles
from paxos.sandbox.user_code.exercise_checks import check_answers, check_exercise
from paxos.sandbox.user_code.repair import repair, variants
from paxos.sandbox.whatif import whatif

OUT_OF_MEMORY_RESPONSE: Final = '{"ok":false,"error":"The sandbox ran out of memory."}'

_LAST_CAPTION: Final = "The acceptors are now in the state that the question describes."
_LAST_CAPTION_WITH_RAISED_PROMISES: Final = (
    "The acceptors have now accepted the question's proposals. But its state is not reached: "
    "in Paxos Lab, accepting a ballot also raises the promise to that ballot."
)

_Result = tuple[dict[str, Any], bytes]


def answer(
    request: str, stories: Stories | None = None, on_check: Callable[[str], object] | None = None
) -> tuple[str, bytes]:
    """Handle one request.

    Args:
        stories: the available scenarios. Defaults to the bundled ones.
        on_check: called with the name of each check of edited code when it starts.

    Returns:
        The response as JSON, and the log if the request was ``run`` or ``run_answers``.
    """
    known = bundled_stories() if stories is None else stories
    lines = b""
    try:
        check_json(request.encode(errors="surrogatepass"))
        result, lines = _dispatch(json.loads(request), known, on_check)
        response: dict[str, Any] = {"ok": True, "result": result}
    except SandboxError as error:
        response = {"ok": False, "error": _sentence(str(error))}
        if isinstance(error, ExerciseError):
            response["atFault"] = {"exercise": error.exercise.name, "error": _sentence(error.text)}
    except LimitError as error:
        response = {"ok": False, "error": f"The request cannot be read: {error}."}
    except MemoryError:
        return OUT_OF_MEMORY_RESPONSE, b""
    except RecursionError:
        response = {"ok": False, "error": "The request is nested too deeply."}
    except Exception as error:
        # Top-level handler: report the error, and keep the worker running.
        response = {"ok": False, "error": f"The sandbox failed: {type(error).__name__}: {error}"}
    return json.dumps(response, ensure_ascii=False, separators=(",", ":")), lines


def _dispatch(request: Any, stories: Stories, on_check: Callable[[str], object] | None) -> _Result:
    handlers: dict[str, Callable[[], _Result]] = {
        "run": lambda: run(request.get("recipe"), stories),
        "judge": lambda: (check_jsonl(_text(request, "jsonl"), request.get("run")), b""),
        "whatif": lambda: (whatif(request, stories), b""),
        "variants": lambda: (variants(), b""),
        "repair": lambda: (
            repair(_text(request, "variant"), _text(request, "source"), stories, on_check),
            b"",
        ),
        "exercise": lambda: (
            check_exercise(
                _text(request, "exercise"),
                _text(request, "source"),
                _sources(request, "solutions"),
                stories,
                on_check,
            ),
            b"",
        ),
        "answers": lambda: (
            check_answers(
                _sources(request, "sources"), stories, on_check, _names(request, "checked")
            ),
            b"",
        ),
        "answers_file": lambda: ({"file": file_text(_sources(request, "sources"))}, b""),
        "run_answers": lambda: _run_answers(
            request.get("recipe"), _sources(request, "sources"), stories
        ),
        "whatif_answers": lambda: (
            _whatif_answers(request, _sources(request, "sources"), stories),
            b"",
        ),
        "reach": lambda: (reach(_text(request, "question")), b""),
    }
    operation = request.get("do") if isinstance(request, dict) else None
    if not isinstance(operation, str) or operation not in handlers:
        raise SandboxError(f"unknown request {quoted(operation)}; use one of {', '.join(handlers)}")
    return handlers[operation]()


def _sentence(message: str) -> str:
    # What edited code has printed follows a blank line, and must stay as it is.
    text, blank_line, printed = message.partition("\n\n")
    text = text[:1].upper() + text[1:] if text[:1].islower() and " " in text[:40] else text
    return (text if text.endswith((".", "?", "!")) else f"{text}.") + blank_line + printed


def _text(request: Mapping[str, Any], name: str) -> str:
    text = request.get(name)
    if not isinstance(text, str):
        raise SandboxError(f"{name} must be a string")
    return text


def _names(request: Mapping[str, Any], name: str) -> list[str]:
    names = request.get(name, [])
    if not isinstance(names, list) or not all(isinstance(item, str) for item in names):
        raise SandboxError(f"{name} must be a list of the names of exercises")
    return names


def _sources(request: Mapping[str, Any], name: str) -> dict[str, str]:
    sources = request.get(name, {})
    if not isinstance(sources, dict):
        raise SandboxError(f"{name} must be an object with the code of each exercise")
    return {exercise: _text(sources, exercise) for exercise in sources}


# --- runs on a student's answers to "Write Paxos", with our code for the empty ones ---


def _run_answers(
    recipe: object, sources: Mapping[str, str], stories: Stories
) -> tuple[dict[str, Any], bytes]:
    """Run a recipe on the answers, and record their file in the run's description."""
    _check_variant(recipe)
    with guarded_roles(sources) as roles, using_roles(roles):
        result, lines = run(recipe, stories)
    text = file_text(sources)
    result["run"]["classes"] = {
        "name": FILE_NAME,
        "sha256": hashlib.sha256(text.encode()).hexdigest(),
        "text": text,
        "empty": [exercise.name for exercise in empty_exercises(text)],
    }
    return result, lines


def _whatif_answers(
    request: Mapping[str, Any], sources: Mapping[str, str], stories: Stories
) -> dict[str, Any]:
    """Run the model checker on the answers, from an event of a recipe's run."""
    _check_variant(request.get("recipe"))
    with guarded_roles(sources) as roles, using_roles(roles):
        return whatif(request, stories)


def _check_variant(recipe: object) -> None:
    if not isinstance(recipe, Mapping) or recipe.get("variant") != OWN_CLASSES:
        raise SandboxError(f"to run your answers, give a recipe whose variant is {OWN_CLASSES}")


# --- "Can this happen?" ---


def reach(text: str) -> dict[str, Any]:
    """Answer the question whether acceptors can be in given states, with a recipe if they can.

    Raises:
        SandboxError: the question cannot be read, or is beyond the limits.
    """
    try:
        reply = answer_question(text)
    except QuestionError as error:
        raise SandboxError(str(error)) from error
    last_caption = _LAST_CAPTION_WITH_RAISED_PROMISES if reply.disagreement else _LAST_CAPTION
    recipe = None if reply.scenario is None else _recipe(reply.scenario, last_caption)
    return {**reply.as_json(), "table": _table(read_table(text).question), "recipe": recipe}


def _table(question: Question) -> list[dict[str, str | None]]:
    return [
        {
            "node": node_name(number),
            "accepted": f"({question.name(entry.ballot)}, {entry.value})" if entry.value else None,
            "promised": None if entry.promised is None else question.name(entry.promised),
        }
        for number, entry in enumerate(question.entries, start=1)
    ]


def _recipe(scenario: Mapping[str, Any], last_caption: str) -> dict[str, Any]:
    """List every step, so that a link does not depend on which history the search finds."""
    commands: list[dict[str, Any]] = []
    for step in [*scenario["steps"], {"say": last_caption}]:
        caption = {"say": shorten(step["say"], MAX_TEXT_CHARS)} if "say" in step else {}
        action = {key: value for key, value in step.items() if key != "say"}
        commands.append({"after": MAX_EVENTS, "do": action, **caption})
    recipe = {
        "v": VERSION,
        "seed": 7,
        "title": shorten(scenario["title"], MAX_TEXT_CHARS),
        **{key: scenario[key] for key in ("nodes", "manual", "instances", "settings")},
        "commands": commands,
    }
    # No log reaches MAX_EVENTS, so each command runs when the cluster is idle. Store those positions.
    play = played(read_recipe(recipe, {}))
    assert not play.refused, f"the sandbox refuses a step of the history: {play.refused}"
    for command, position in zip(commands, play.given, strict=True):
        command["after"] = position
    return recipe
