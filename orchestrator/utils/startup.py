"""Silent exit on Ctrl-C during imports, when there is nothing to clean up yet.

A ``KeyboardInterrupt`` in the middle of an import can surface as an unrelated error or a long
traceback. This module is loaded first, so it imports nothing but ``gc``, ``signal`` and ``sys``.
"""

import gc
import signal
import sys


class Loading:
    """A context manager for slow imports, as in ``with Loading(): import something``."""

    def __enter__(self) -> None:
        """Make Ctrl-C exit silently, and pause the garbage collector, which would free little."""
        self._was_collecting = gc.isenabled()
        gc.disable()
        self._module_count = len(sys.modules)
        self._before = None
        try:
            self._before = signal.signal(signal.SIGINT, signal.SIG_DFL)
        except ValueError:
            # This is not the main thread, so it receives no signals.
            return

    def __exit__(self, *_: object) -> None:
        """Restore the previous handler and the garbage collector."""
        if len(sys.modules) > self._module_count:
            # Modules live as long as the process, so no later collection needs to scan them.
            gc.freeze()
        if self._was_collecting:
            gc.enable()
        if self._before is not None:
            signal.signal(signal.SIGINT, self._before)
