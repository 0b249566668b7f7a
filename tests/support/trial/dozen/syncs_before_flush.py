"""Wrong: it calls fsync while the record is still in Python's buffer."""

import os

from _base import STATE, Acceptor, encode, serve


class _SyncsBeforeFlush(Acceptor):
    def save(self, instance, state):
        with (STATE / "log").open("ab") as file:
            file.write(encode((instance, state)))
            os.fsync(file)


serve(_SyncsBeforeFlush())
