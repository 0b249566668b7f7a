"""The download of Pyodide while the web UI is already being served."""

import shutil
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Final

from orchestrator.course.assets.npm import DOWNLOAD_TIMEOUT_S
from orchestrator.course.assets.pyodide import FOLDER, fetch, pyodide_files, start_ahead

ANNOUNCEMENT: Final = (
    "The sandbox runs on this server. Running edited code needs Pyodide, which npm is "
    f"downloading in the background (for at most {DOWNLOAD_TIMEOUT_S} s)."
)
_CLOSE_TIMEOUT_S: Final = 5.0


class BackgroundDownload:
    """A download on its own thread, which passes its outcome to ``report`` as one message.

    Attributes:
        is_needed: whether Pyodide is missing or damaged, and npm is there to fetch it.
    """

    def __init__(self, report: Callable[[str], None], folder: Path = FOLDER) -> None:
        self.is_needed = isinstance(pyodide_files(folder), str) and bool(shutil.which("npm"))
        self._report = report
        self._folder = folder
        self._cancelled = threading.Event()
        self._thread = threading.Thread(target=self._run, name="download", daemon=True)

    def start(self) -> None:
        """Start the download if it is needed."""
        if self.is_needed:
            self._thread.start()

    def close(self) -> None:
        """Stop npm and remove an unfinished download."""
        self._cancelled.set()
        if self._thread.is_alive():
            self._thread.join(_CLOSE_TIMEOUT_S)

    def _run(self) -> None:
        error = fetch(self._folder, _cancelled=self._cancelled)
        if self._cancelled.is_set():
            return
        if error is not None:
            self._report(f"{error}.")
            return
        self._report("Pyodide is installed. Reload the web UI to run edited code.")
        # The snapshot takes seconds, and close() must not wait for it.
        threading.Thread(target=start_ahead, args=(self._folder,), daemon=True).start()
