"""Wrong: each start compacts the log to its acceptances, so the next start lacks the promises."""

from _base import STATE, Acceptor, encode, replace_file, serve


class _CompactionDropsPromises(Acceptor):
    def load(self):
        states = super().load()
        kept = [(instance, (pair[0], pair)) for instance, (_, pair) in states.items() if pair]
        replace_file(STATE / "log", b"".join(map(encode, kept)))
        return states


serve(_CompactionDropsPromises())
