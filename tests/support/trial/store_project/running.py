"""A class Node on the skeleton's plumbing: as a file for `try`, and as a test of `try --kv`."""

import json
from types import SimpleNamespace

from examples.skeletons.store.store import IO
from orchestrator.trial.skeleton import write_skeleton
from tests.support.paths import ROOT


def write_program(node_class, folder):
    """Write the skeleton with another class in place of its Node, and return the file."""
    write_skeleton("store", folder)
    program = folder / "store.py"
    plumbing, call, _ = program.read_text().rpartition("    main(Node)\n")
    assert call, "the skeleton no longer ends by running its Node"
    program.write_text(
        f"{plumbing}"
        f"    sys.path.insert(0, {str(ROOT)!r})\n"
        f"    from {node_class.__module__} import {node_class.__name__} as Node\n"
        f"{call}"
    )
    return program


class VirtualCore:
    """A node for `try_virtually`: pass `create=functools.partial(VirtualCore, node_class)`."""

    def __init__(self, node_class, name, names, records, now, rng):
        self.now = now
        self.unsaved = []
        self.needs_sync = False
        self.outbox = []
        disk = SimpleNamespace(records=[json.loads(line) for line in records], save=self.save)
        self.io = IO(name, names, disk, self.output, lambda: self.now, rng)
        self.node = node_class(self.io)

    @property
    def due(self):
        return self.io.due_at()

    def save(self, record, *, sync=True):
        self.unsaved.append(json.dumps(record))
        self.needs_sync |= sync

    def output(self, line):
        self.outbox.append(json.loads(line))

    def send(self, dest, kind, **fields):
        self.outbox.append({"src": self.io.name, "dest": dest, "body": {"type": kind, **fields}})

    def receive(self, now, message):
        self.now = now
        self.io.deliver(self.node, message)

    def tick(self, now):
        self.now = now
        self.io.run_due(self.node)
