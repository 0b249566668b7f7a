"""Loader for role classes that a user defines in a Python file.

Loading a file executes it. Its path must therefore come from the command line or a
node's settings, never from a scenario, log, recipe or link, which contain only names.
"""

import ast
import functools
import inspect
import os
import re
import sys
import tokenize
import traceback
from collections.abc import Callable, Iterable
from pathlib import Path
from types import ModuleType
from typing import Any, Final

from node.runtime.bad_class import BadClass
from paxos.protocol import ROLES
from paxos.text import EncodingError
from paxos.user_classes.handler_errors import (
    CHANGED_IN_PLACE,
    NAMED_METHODS,
    attribute_hint,
    content_error,
    method_hint,
    shape_error,
)
from paxos.user_classes.loops import EndlessLoop, compile_limited
from paxos.user_classes.module import cache_lines, empty_module, take_future_flags
from paxos.user_classes.selection import classes_by_role, override_problem
from paxos.user_classes.source import decoded, rename_advice

_MODULE: Final = "_paxos_own_classes"
"""Module name for the loaded file. Under its own name, ``node.py`` would hide the package node."""
_MAX_MESSAGE_LENGTH: Final = 300
_SERVER: Final = re.compile(r"PAXOS_LISTEN|(import|from) grpc")
_SUBCLASS: Final = re.compile(r"class .*\(.*\b(Acceptor|Proposer|Learner)\b")

type Prepare = Callable[[str, list[type]], None]
"""A function of the file's text and all its classes, which may change or refuse the classes."""
type SourceCheck = Callable[[ast.Module], str]
"""A function that returns "line N: problem" for a file that must not run, or else ``""``."""


def load(
    path: Path, prepare: Prepare | None = None, check_source: SourceCheck | None = None
) -> dict[str, Any]:
    """Return the role classes that a file defines or imports, keyed by ``Roles`` field.

    A class that is a base of another class in the file is ignored.

    Args:
        prepare: called after the file has run, before its classes are checked.
        check_source: called before the file runs.

    Raises:
        BadClass: the file fails to run, has no role class, or has several for one role.
    """
    text = _read(path)
    module = _run(path, text, check_source)
    defined = [value for value in vars(module).values() if isinstance(value, type)]
    if prepare:
        prepare(text, defined)
    class_by_role = {}
    for role, classes in classes_by_role(defined).items():
        match classes:
            case []:
                continue
            case [role_class]:
                if wrong := override_problem(role_class, role, text):
                    culprit, problem = wrong
                    raise BadClass(f"{place_of(path, culprit)}: {problem}")
                class_by_role[role] = role_class
            case several:
                names = " and ".join(f"{cls.__name__} ({place_of(path, cls)})" for cls in several)
                raise BadClass(f"There are several {role}s: {names}. Keep one in the file.")
    if not class_by_role:
        raise _no_class(path, text)
    return class_by_role


def load_guarded(
    path: Path, prepare: Prepare | None = None, check_source: SourceCheck | None = None
) -> dict[str, Any]:
    """Load a file's classes. A handler that raises or returns a wrong type raises ``BadClass``.

    Raises:
        BadClass: the file cannot be loaded.
    """
    classes = load(path, prepare, check_source)
    for role, role_class in classes.items():
        for name in dir(getattr(ROLES, role)):
            if name.startswith("on_") or name == "begin":
                setattr(role_class, name, _guarded(path, name, getattr(role_class, name)))
    return classes


def place(path: Path, frames: Iterable[tuple[str, int | None]]) -> str:
    """Return "file, line N" for the last frame in the directory of ``path``, or "" if none."""
    user_frames = [
        (Path(file).name, line) for file, line in frames if Path(file).parent == path.parent
    ]
    return "{}, line {}".format(*user_frames[-1]) if user_frames else ""


def place_of(path: Path, thing: Any) -> str:
    """Return where a class or function is defined, or only the file name if that is unknown."""
    try:
        return (
            place(path, [(inspect.getfile(thing), inspect.getsourcelines(thing)[1])]) or path.name
        )
    except OSError, TypeError, SyntaxError, tokenize.TokenError:
        return path.name


def raised(path: Path, error: BaseException, subject: str, otherwise: str) -> BadClass:
    """Convert an exception to a ``BadClass`` that names the line in the user's code.

    If the traceback has no such line, the message names ``otherwise`` instead.
    """
    stack = traceback.extract_tb(error.__traceback__)
    frames = [(frame.filename, frame.lineno) for frame in stack]
    named = [frame.name for frame in stack if frame.name in NAMED_METHODS]
    subject = named[-1] if named and subject.startswith("on_") else subject
    problem = f"raised {type(error).__name__}: {str(error)[:_MAX_MESSAGE_LENGTH]}".rstrip(": .")
    problem += attribute_hint(error) + method_hint(error)
    if isinstance(error, SyntaxError):
        frames.append((error.filename or "", error.lineno))
        problem = f"has a syntax error: {error.msg}"
    elif isinstance(error, EndlessLoop):
        frames.append((error.filename, error.lineno))
        problem = f"did not return: {error}"
    elif isinstance(error, SystemExit):
        problem = "exits, which would end the node"
    elif isinstance(error, ImportError):
        problem += (
            ". Import only the standard library and paxos, because a node's container lacks most "
            "other packages. With --classes, all your code must be in this one file. Otherwise, "
            "it can import files in its own directory by their plain names (no relative imports)"
        )
    elif stack[-1].name == "__setattr__":
        problem = CHANGED_IN_PLACE
    return BadClass(f"{place(path, frames) or otherwise}: {subject} {problem}.")


def _read(path: Path) -> str:
    try:
        return decoded(path.read_bytes())
    except EncodingError as error:
        raise BadClass(f"{path.name}, line {error.line}: {error}.") from error
    except OSError as error:
        problem = f"{path} cannot be read: {error.strerror}."
        raise BadClass(f"{problem} {rename_advice(path)}".rstrip()) from error


def _run(path: Path, source: str, check_source: SourceCheck | None) -> ModuleType:
    # Do not execute a server script: it would never return.
    if _SERVER.search(source) and not _SUBCLASS.search(source):
        raise _no_class(path, source)
    cache_lines(path, source)
    module = empty_module(_MODULE, str(path))
    # Append, so that the user's files cannot shadow Paxos Lab's modules.
    sys.path.append(str(path.parent))
    sys.dont_write_bytecode = True
    try:
        tree = ast.parse(source, path)
        flags = take_future_flags(tree)
        problem = check_source(tree) if check_source else ""
        if not problem:
            code = compile_limited(tree, str(path), vars(module), flags)
            exec(code, vars(module))  # noqa: S102 - running it is the purpose
    except BaseException as error:  # User code may raise anything, even SystemExit.
        raise raised(path, error, "the file", path.name) from error
    if problem:
        raise BadClass(f"{path.name}, {problem}.")
    return module


def _no_class(path: Path, source: str) -> BadClass:
    advice = "See docs/how-to/test-your-implementation.md for an example."
    if _SERVER.search(source):
        advice = f"It looks like a server: paxos-lab try -- python {os.path.relpath(path)}"
    return BadClass(f"{path.name} has no subclass of paxos.Acceptor, Proposer or Learner. {advice}")


def _guarded(path: Path, name: str, handler: Callable[..., Any]) -> Callable[..., Any]:
    def definition(state: object) -> str:
        where = place_of(path, handler)
        is_inherited = where == path.name
        return place_of(path, type(state)) if is_inherited else where

    @functools.wraps(handler)
    def guarded(state: object, *args: object, **kwargs: object) -> tuple[Any, list[Any]]:
        try:
            answer = handler(state, *args, **kwargs)
        except BadClass:
            raise
        except BaseException as error:  # User code may raise anything, even SystemExit.
            raise raised(path, error, name, definition(state)) from error
        if wrong := shape_error(state, answer) or content_error(state, *answer):
            raise BadClass(f"{definition(state)}: {name} {wrong}.")
        return answer[0], list(answer[1])

    return guarded
