"""Stands in for a forked command: passes on its files and signals, and exits as it does.

See ``fork_server.py``. This imports only built-in modules, so that it starts quickly.
"""

import _signal
import _socket
import marshal
import posix
import sys

_, address, *arguments = sys.argv
descriptors = []
for name in posix.listdir("/proc/self/fd"):
    try:
        posix.fstat(int(name))
    except OSError:
        continue
    descriptors.append(int(name))
server = _socket.socket(_socket.AF_UNIX, _socket.SOCK_SEQPACKET)
server.connect(address)
request = marshal.dumps((arguments, dict(posix.environ), posix.getcwd(), descriptors))
rights = b"".join(number.to_bytes(4, sys.byteorder) for number in descriptors)
server.sendmsg([request], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, rights)])
pid = int(server.recv(32))
for number in descriptors:
    posix.close(number)
for number in (_signal.SIGINT, _signal.SIGTERM, _signal.SIGHUP):
    _signal.signal(number, lambda number, _frame: posix.kill(pid, number))
code = int(server.recv(32) or -_signal.SIGKILL)
if code < 0:
    if code != -_signal.SIGKILL:
        _signal.signal(-code, _signal.SIG_DFL)
    posix.kill(posix.getpid(), -code)
posix._exit(code)
