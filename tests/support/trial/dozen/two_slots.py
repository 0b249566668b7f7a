"""Safe: it overwrites the older of two files in place, and a checksum reveals a partial write."""

import os
import zlib

from _base import STATE, Acceptor, decode, encode, serve, sync


class _TwoSlots(Acceptor):
    def load(self):
        self.versions, states = {}, {}
        for file in STATE.iterdir():
            sync(file)
            data = file.read_bytes()
            line = data[4:].partition(b"\n")[0] + b"\n"
            if data[:4] == zlib.crc32(line).to_bytes(4):
                instance, version, state = decode(line)
                if version > self.versions.get(instance, 0):
                    self.versions[instance], states[instance] = version, state
        sync(STATE)
        return states

    def save(self, instance, state):
        version = self.versions[instance] = self.versions.get(instance, 0) + 1
        line = encode((instance, version, state))
        slot = os.open(STATE / f"{instance}.{version % 2}", os.O_WRONLY | os.O_CREAT, 0o600)
        os.pwrite(slot, line, 4)
        os.pwrite(slot, zlib.crc32(line).to_bytes(4), 0)
        os.fsync(slot)
        os.close(slot)
        if version <= 2:
            sync(STATE)


serve(_TwoSlots())
