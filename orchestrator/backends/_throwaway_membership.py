"""The membership of a cluster with throwaway disks."""

from orchestrator.backends.membership import Membership


class ThrowawayMembership(Membership):
    """A membership that advises no command that is meant for the ordinary cluster's disks."""

    __slots__ = ()

    def way_to_whole(self) -> str:
        """Explain how to get a cluster in which every member votes."""
        return f"For a new cluster, run `{self._hints.make('down')}` and repeat your `up` command."

    def _remedy(self, node: str) -> tuple[str, str]:
        command, sentence = super()._remedy(node)
        if command == self._replace(node):
            return command, sentence
        return self._hints.make("down"), "For new disks, run {} and repeat your `up` command."
