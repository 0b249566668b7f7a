"""Safe: each promise is an empty file, and each acceptance is a hard link that never changes."""

from _base import EMPTY, STATE, Acceptor, serve, sync


def _path(instance, ballot, kind):
    return STATE / f"{instance}-{ballot[0]}-{ballot[1]}.{kind}"


class _FilePerVote(Acceptor):
    def load(self):
        sync(STATE)
        states = {}
        for file in STATE.glob("*-*-*"):
            instance, round_, node = map(int, file.stem.split("-"))
            promised, pair = states.get(instance, EMPTY)
            if file.suffix == ".accepted" and (pair is None or pair[0] < (round_, node)):
                pair = (round_, node), file.read_bytes()
            states[instance] = max(promised, (round_, node)), pair
        return states

    def save(self, instance, state):
        promised, pair = state
        if pair is None or pair[0] < promised:
            _path(instance, promised, "promised").touch()
        else:
            draft = STATE / "draft"
            draft.unlink(missing_ok=True)
            draft.write_bytes(pair[1])
            sync(draft)
            _path(instance, promised, "accepted").hardlink_to(draft)
            draft.unlink()
        sync(STATE)

    def acknowledges_again(self, instance, pair):
        file = _path(instance, pair[0], "accepted")
        return file.exists() and file.read_bytes() == pair[1]


serve(_FilePerVote())
