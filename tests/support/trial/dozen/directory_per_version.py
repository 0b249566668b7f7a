"""Safe: it fills a new directory, publishes it by a rename, and then deletes the previous one."""

import shutil

from _base import STATE, Acceptor, decode, encode, serve, sync

_FIELDS = "promised", "accepted"


class _DirectoryPerVersion(Acceptor):
    def load(self):
        sync(STATE)
        names = sorted(tuple(map(int, folder.name.split("-"))) for folder in STATE.glob("*-*"))
        self.versions = dict(names)
        return {
            instance: tuple(
                decode((STATE / f"{instance}-{version}" / name).read_bytes()) for name in _FIELDS
            )
            for instance, version in self.versions.items()
        }

    def save(self, instance, state):
        version = self.versions[instance] = self.versions.get(instance, 0) + 1
        draft = STATE / "draft"
        draft.mkdir(exist_ok=True)
        for name, field in zip(_FIELDS, state, strict=True):
            (draft / name).write_bytes(encode(field))
            sync(draft / name)
        sync(draft)
        draft.rename(STATE / f"{instance}-{version}")
        sync(STATE)
        shutil.rmtree(STATE / f"{instance}-{version - 1}", ignore_errors=True)


serve(_DirectoryPerVersion())
