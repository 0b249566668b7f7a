"""Safe: it changes its memory first, and every reply waits for a thread that syncs in batches."""

import os
import queue
import threading

from _base import STATE, Acceptor, encode, serve


class _GroupCommit(Acceptor):
    def __init__(self):
        super().__init__()
        self.queue = queue.SimpleQueue()
        threading.Thread(target=self._write, daemon=True).start()

    def save(self, instance, state):
        self.queue.put(encode((instance, state)))

    def before_reply(self):
        self.queue.put(synced := threading.Event())
        synced.wait()

    def _write(self):
        log = os.open(STATE / "log", os.O_WRONLY | os.O_APPEND)
        other_descriptor = os.dup(log)
        while True:
            batch = [self.queue.get() for _ in range(min(max(self.queue.qsize(), 1), 100))]
            if lines := [item for item in batch if isinstance(item, bytes)]:
                os.writev(log, lines)
                os.fsync(other_descriptor)
            for item in batch:
                if isinstance(item, threading.Event):
                    item.set()


serve(_GroupCommit())
