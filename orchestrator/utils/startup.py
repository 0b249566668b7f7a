"""While modules are loaded nothing has begun: Ctrl-C may end the process at once.

An interrupt that is raised in the middle of an import comes out as any error, or
as a page of them. This module is the first to be loaded, and loads nothing itself.
"""

import signal


class Loading:
    """Load modules inside of this, as in ``with Loading(): from somewhere import something``."""

    def __enter__(self) -> None:
        """Let an interrupt end the process, without a word."""
        self._before = None
        try:
            self._before = signal.signal(signal.SIGINT, signal.SIG_DFL)
        except ValueError:
            # Only the main thread is interrupted, and this is another one.
            return

    def __exit__(self, *_: object) -> None:
        """Let it interrupt again."""
        if self._before is not None:
            signal.signal(signal.SIGINT, self._before)
