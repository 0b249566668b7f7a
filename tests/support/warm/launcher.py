"""The start of a pytest process's fork server."""

import atexit
import os
import shutil
import socket
import sys
import tempfile
import threading

from tests.support.paths import ROOT


class Launcher:
    """Starts the server when it is first needed, because many runs start no command."""

    def __init__(self) -> None:
        # These are read now, because the test that first needs the server may have changed them.
        self._environment = dict(os.environ)
        self._temporary_directory = tempfile.gettempdir()
        self._lock = threading.Lock()
        self._address: str | None = None

    def address(self) -> str:
        """Return the path of the server's socket, which accepts connections at once."""
        with self._lock:
            if self._address is None:
                self._address = self._start_server()
            return self._address

    def _start_server(self) -> str:
        # Only this user can enter the directory, and so ask the server to run a command.
        directory = tempfile.mkdtemp(prefix="warm-", dir=self._temporary_directory)
        atexit.register(shutil.rmtree, directory, ignore_errors=True)
        address = f"{directory}/socket"
        search_path = filter(None, [str(ROOT), self._environment.get("PYTHONPATH")])
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
            listener.bind(address)
            listener.listen()
            # The watchdog ends the server. A `Popen` would warn that nobody has waited for it.
            os.posix_spawn(
                sys.executable,
                [sys.executable, "-P", "-m", "tests.support.warm.server"],
                self._environment | {"PYTHONPATH": os.pathsep.join(search_path)},
                file_actions=[
                    (os.POSIX_SPAWN_DUP2, listener.fileno(), 0),
                    (os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0),
                ],
                # The fixtures' teardown still runs commands after Ctrl-C.
                setpgroup=0,
            )
        return address
