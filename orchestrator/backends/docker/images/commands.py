"""Running of the programs that build images, such as ``docker`` and ``pip``."""

import os
import subprocess
from collections.abc import Callable, Mapping, Sequence
from typing import Final

from orchestrator.backends.docker.images.progress import communicate
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes

QUERY_LIMIT_S: Final = 30.0
MAKE_LIMIT_S: Final = 600.0

LAST_LINES_COUNT: Final = 15
"""The number of output lines that the error for a failed command quotes."""

READABLE_UMASK: Final = 0o022
"""The umask for files that go into an image, where another user must be able to read them."""

Say = Callable[[str], None]
"""A callback that prints a progress message at the start of a slow step."""


class ImageError(LabError):
    """An image could not be pulled or built. The message says why and what to do next."""


def run(
    command: Sequence[str],
    *,
    limit_s: float = QUERY_LIMIT_S,
    check: bool = True,
    variables: Mapping[str, str] | None = None,
    say: Say | None = None,
) -> subprocess.CompletedProcess[str]:
    """Run a command without input, and capture its output. ``say`` gets its progress.

    Raises:
        ImageError: The program is missing, takes longer than ``limit_s``, or exits with a
            non-zero code while ``check`` is true.
    """
    command_name = " ".join(command[:2])
    try:
        with subprocess.Popen(
            command,
            env={**os.environ, **(variables or {})},
            stdin=subprocess.DEVNULL,
            # Keep the streams apart: docker warns on stderr, and callers parse stdout.
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            errors="replace",
            umask=READABLE_UMASK,
        ) as process:
            try:
                output = communicate(process, limit_s, say)
            finally:
                process.kill()
        result = subprocess.CompletedProcess(command, process.returncode, *output)
    except FileNotFoundError as exc:
        raise ImageError(
            f"'{command[0]}' is not installed, and '{command_name}' is needed for the images: install "
            f"it, or use {local_processes()}"
        ) from exc
    except subprocess.TimeoutExpired as exc:
        raise ImageError(
            f"'{command_name}' did not finish within {limit_s:.0f} s: is the engine overloaded?"
        ) from exc
    if check and result.returncode != 0:
        lines = [*result.stdout.splitlines(), *result.stderr.splitlines()]
        last_lines = "\n".join(lines[-LAST_LINES_COUNT:])
        raise ImageError(f"'{command_name}' exited with code {result.returncode}:\n{last_lines}")
    return result
