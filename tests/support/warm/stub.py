"""The process that a caller sees in place of a forked command.

It hands its files to the server, passes on signals, and exits as the command does. Its arguments
are the server's address and the interpreter's arguments. It imports only built-in modules, because
``os``, ``signal`` and ``socket`` would double its time.
"""

import _signal
import _socket
import marshal
import posix
import sys

_FORWARDED_SIGNALS = (_signal.SIGHUP, _signal.SIGINT, _signal.SIGTERM)
_C_INT_BYTES = 4


def _is_open(descriptor: int) -> bool:
    try:
        posix.fstat(descriptor)
    except OSError:
        return False
    return True


def _send_request(server: _socket.socket, arguments: list[str], descriptors: list[int]) -> None:
    """Send the fields of ``command.Request``, and the open files."""
    request = {
        "arguments": arguments,
        "environment": posix.environ,
        "directory": posix.getcwd(),
        "umask": posix.umask(0),
        "descriptors": descriptors,
    }
    files = b"".join(number.to_bytes(_C_INT_BYTES, sys.byteorder) for number in descriptors)
    server.sendmsg([marshal.dumps(request)], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, files)])


def _receive_number(server: _socket.socket) -> int:
    reply = server.recv(32)
    if not reply:
        sys.exit("the tests' fork server has exited; see tests/support/warm/")
    return int(reply)


def _forward_signals(pid: int) -> None:
    def forward(number: int, _frame: object) -> None:
        try:
            posix.kill(pid, number)
        except ProcessLookupError:
            # The command has just exited, and its exit code is on the way.
            return

    for number in _FORWARDED_SIGNALS:
        _signal.signal(number, forward)


def _exit_like_command(exit_code: int) -> None:
    """Exit with a code, or die of the signal that a negative code stands for."""
    if exit_code < 0:
        if exit_code != -_signal.SIGKILL:
            _signal.signal(-exit_code, _signal.SIG_DFL)
        _signal.raise_signal(-exit_code)
    posix._exit(exit_code)


def main() -> None:
    """Ask the server to run the command, and wait for it."""
    address, *arguments = sys.argv[1:]
    # The listing includes the descriptor that was used to read it, which is closed by now.
    descriptors = [number for number in map(int, posix.listdir("/dev/fd")) if _is_open(number)]
    # Until the fork exists, there is no process to pass a signal to.
    _signal.pthread_sigmask(_signal.SIG_BLOCK, _FORWARDED_SIGNALS)
    server = _socket.socket(_socket.AF_UNIX, _socket.SOCK_SEQPACKET)
    server.connect(address)
    _send_request(server, arguments, descriptors)
    _forward_signals(_receive_number(server))
    _signal.pthread_sigmask(_signal.SIG_UNBLOCK, _FORWARDED_SIGNALS)
    # The reader of a pipe must see its end as soon as the command closes it.
    for descriptor in descriptors:
        posix.close(descriptor)
    _exit_like_command(_receive_number(server))


if __name__ == "__main__":
    main()
