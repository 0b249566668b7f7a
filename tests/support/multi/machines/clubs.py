"""State machines for ``verify_machine``, most of them with one mistake.

Each further process of that check imports this module, so it must not import pytest.
"""

import json
import os
import pickle
import random
import sys
import time
from datetime import UTC, date, datetime
from typing import ClassVar

from tests.support.multi.machines.queues import Queues


class Club:
    def __init__(self, founder="zoe"):
        self.names = {founder}
        self.pick_count = 0

    def apply(self, command):
        verb, _, name = command.decode().partition(" ")
        if verb == "join":
            self.join(name)
        elif verb == "pick":
            self.pick_count += 1
            self.pick()
        return json.dumps([self.pick_count, *sorted(self.names)]).encode()

    def join(self, name):
        self.names.add(name)

    def pick(self):
        self.names.discard(min(self.names, default=""))

    def snapshot(self):
        # Equal states give other bytes in another process.
        return json.dumps([list(self.names), self.pick_count]).encode()

    def restore(self, data):
        names, self.pick_count = json.loads(data)
        self.names = set(names)


class ClassMethodRestore(Club):
    @classmethod
    def restore(cls, data):
        machine = cls()
        Club.restore(machine, data)
        return machine

    def snapshot(self):
        return json.dumps([sorted(self.names), self.pick_count]).encode()


class AsyncRestore(Club):
    async def restore(self, data):
        super().restore(data)


class IdleRestore(Club):
    def restore(self, data):
        json.loads(data)


class PartialRestore(Club):
    def restore(self, data):
        self.names = {min(json.loads(data)[0])[0]}


class MergingRestore(Club):
    def __init__(self):
        super().__init__()
        self.names = set()

    def restore(self, data):
        names, self.pick_count = json.loads(data)
        self.names.update(names)


class StaleSnapshot(Club):
    saved = None

    def apply(self, command):
        self.saved = None
        return super().apply(command)

    def snapshot(self):
        self.saved = self.saved or super().snapshot()
        return self.saved


class DrainingSnapshot(Club):
    def snapshot(self):
        data = super().snapshot()
        self.names.clear()
        return data


class TextSnapshot(Club):
    def snapshot(self):
        return super().snapshot().decode()


class RaisingApply(Club):
    def pick(self):
        self.names.remove("zoe")


class RandomApply(Club):
    generator = random.Random(1)

    def join(self, name):
        self.names.add(f"{name}{self.generator.random()}")


class SharedState(Club):
    names: ClassVar = set()

    def __init__(self):
        self.pick_count = 0


class SetOrder(Club):
    def apply(self, command):
        result = super().apply(command)
        return result + ",".join({"a", "b", "c", "d", "e"}).encode()


class ReadsTheYear(Club):
    def join(self, name):
        self.names.add(f"{name}{time.time() // 30_000_000}")


YEAR_READERS = {
    "gmtime": lambda: time.gmtime().tm_year,
    "localtime": lambda: time.localtime(None).tm_year,
    "strftime": lambda: int(time.strftime("%Y")),
    "ctime": lambda: int(time.ctime()[-4:]),
    "asctime": lambda: int(time.asctime()[-4:]),
    "clock_gettime": lambda: time.clock_gettime(time.CLOCK_REALTIME) // 30_000_000,
    "clock_gettime_ns": lambda: time.clock_gettime_ns(time.CLOCK_MONOTONIC) // (3 * 10**16),
    "now": lambda: datetime.now().year,  # noqa: DTZ005
    "now in UTC": lambda: datetime.now(tz=UTC).year,
    "utcnow": lambda: datetime.utcnow().year,  # noqa: DTZ003
    "today": lambda: date.today().year,  # noqa: DTZ011
}


class JoinsWithTheYear(Club):
    def __init__(self, reader):
        super().__init__()
        self.reader = reader

    def join(self, name):
        self.names.add(f"{name}{YEAR_READERS[self.reader]()}")


class ConvertsGivenTimes(Club):
    def apply(self, command):
        epoch = time.gmtime(0)
        day = datetime.fromtimestamp(0, UTC)
        texts = time.strftime("%Y", epoch), time.asctime(epoch), repr(day)
        return super().apply(command) + pickle.dumps((texts, day))


class SharedNotes:
    """The given order sets each key before it reads it, which hides the shared state."""

    notes: ClassVar = {}

    def apply(self, command):
        if command.startswith(b"set"):
            self.notes["key"] = command.decode()
        return self.notes.get("key", "").encode()

    def snapshot(self):
        return json.dumps(self.notes).encode()

    def restore(self, data):
        self.notes.update(json.loads(data))


class ShortHistory(Club):
    def join(self, name):
        self.names.add(f"{name}{len(self.names):04}")

    def apply(self, command):
        self.join(command.decode())
        return b"%d" % len(self.names)

    def snapshot(self):
        return json.dumps([sorted(self.names)[:1000], self.pick_count]).encode()


class NeedsAJoinFirst(Club):
    def pick(self):
        self.names.remove(min(self.names))


class StampedWithTheYear(Queues):
    def snapshot(self):
        return time.strftime("%Y").encode() + super().snapshot()

    def restore(self, data):
        super().restore(data[4:])


class ExitsElsewhere(Club):
    def __init__(self, process_id):
        super().__init__()
        if os.getpid() != process_id:
            sys.exit(3)


class FailingSnapshot(Club):
    def snapshot(self):
        raise RuntimeError("not ready")


class ReturnsACopy(Club):
    def restore(self, data):
        super().restore(data)
        copy = ReturnsACopy()
        vars(copy).update(vars(self))
        return copy
