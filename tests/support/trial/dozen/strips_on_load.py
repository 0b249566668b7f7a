"""Wrong: a restart removes white space from both ends of the accepted value."""

from _base import Acceptor, serve


class _StripsOnLoad(Acceptor):
    def load(self):
        return {
            instance: (promised, pair and (pair[0], pair[1].strip()))
            for instance, (promised, pair) in super().load().items()
        }


serve(_StripsOnLoad())
