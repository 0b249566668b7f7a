"""Fault injection that interrupts work on real directories at each system call in turn."""

import errno
import os
import shutil
from itertools import count
from pathlib import Path

import pytest

import node.state.files
from paxos.storage import StorageError

FAULTS = ("kill", "full disk", "power loss", "power loss that keeps names")


class _Killed(BaseException):
    """A simulated kill, which the code under test must not catch."""


class _Durable:
    """The synced file contents and directory entries under a directory, keyed by inode."""

    def __init__(self, root):
        self._root = root
        self._held = {}
        # Keeping a file open prevents its inode number from being reused.
        self._open = []
        for path in self._paths():
            self._note(path)

    def _paths(self):
        return [self._root, *self._root.rglob("*")]

    def _note(self, path):
        self._open.append(os.open(path, os.O_RDONLY))
        self._held[path.stat().st_ino] = (
            {child.name: (child.stat().st_ino, child.is_dir()) for child in path.iterdir()}
            if path.is_dir()
            else path.read_bytes()
        )

    def sync(self, descriptor):
        inode = os.fstat(descriptor).st_ino
        self._note(next(path for path in self._paths() if path.stat().st_ino == inode))

    def lose_power(self, *, keeps_names):
        for path in self._paths():
            if keeps_names and path.is_dir():
                self._note(path)
        inode = self._root.stat().st_ino
        shutil.rmtree(self._root)
        self._put(self._root, inode)

    def _put(self, folder, inode):
        folder.mkdir()
        for name, (inner, is_folder) in self._held.get(inode, {}).items():
            if is_folder:
                self._put(folder / name, inner)
            else:
                (folder / name).write_bytes(self._held.get(inner, b""))

    def close(self):
        for descriptor in self._open:
            os.close(descriptor)


def cut_off(model: Path, work, fault):
    """Yield a copy of ``model`` with the fault injected at each step of the work, and after it.

    Each copy comes with whether the work finished.
    """
    for step in count():
        root = shutil.copytree(model, model.with_name(f"{model.name}-{step}"))
        durable = _Durable(root)
        is_done = _work_until(step, fault, durable, lambda root=root: work(root))
        if fault.startswith("power loss"):
            durable.lose_power(keeps_names=fault.endswith("names"))
        durable.close()
        yield root, is_done
        if is_done:
            return


def _work_until(step, fault, durable, work):
    steps, write = count(), os.pwrite

    def failing(call):
        def made(*arguments, **more):
            if next(steps) < step:
                return call(*arguments, **more)
            if call is write:
                write(arguments[0], arguments[1][:50], arguments[2])
            raise OSError(errno.ENOSPC, "No space left") if fault == "full disk" else _Killed

        return made

    with pytest.MonkeyPatch.context() as patch:
        for name in ("mkdir", "rename", "pwrite"):
            patch.setattr(os, name, failing(getattr(os, name)))
        for name in ("sync_content", "sync_names"):
            patch.setattr(node.state.files, name, failing(durable.sync))
        try:
            work()
        except _Killed, StorageError:
            assert next(steps) > step, "it failed by itself"
            return False
    return True
