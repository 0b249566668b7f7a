"""A failpoint that is armed: it ends its process at an exact point of the protocol, once."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from paxos.events import Line
from paxos.events.failpoints import WORDS, Failpoint


@dataclass(frozen=True, slots=True)
class Armed:
    """A failpoint that waits for its moment.

    Attributes:
        instance: 0 for whichever comes first.
        kind: of the input whose record or reply is meant, or for
            ``BETWEEN_SENDS`` of the messages sent; empty for any.
        power: it is a power loss, not a kill.
    """

    failpoint: Failpoint
    instance: int = 0
    kind: str = ""
    power: bool = False

    def fits(self, failpoint: Failpoint, instance: int, kind: str) -> bool:
        """Whether this is the moment."""
        return (
            self.failpoint is failpoint
            and self.instance in (0, instance)
            and self.kind in ("", kind)
        )

    def armed_line(self, words: Mapping[str, str] = WORDS) -> Line:
        """The line that tells that it waits."""
        line: Line = {"event": "failpoint_armed", "failpoint": words[self.failpoint.point]}
        more = {"instance": self.instance, "message_kind": self.kind, "power": self.power}
        return line | {name: value for name, value in more.items() if value}

    def hit_line(self, instance: int, words: Mapping[str, str] = WORDS) -> Line:
        """The last line of the process that it ends."""
        line: Line = {
            "event": "failpoint_hit",
            "failpoint": words[self.failpoint.point],
            "instance": instance,
        }
        return {**line, "power": True} if self.power else line


def armed_at(point: str, instance: int = 0, kind: str = "", power: bool = False) -> Armed:
    """An armed failpoint, by its name in a scenario."""
    return Armed(Failpoint[point.upper()], instance, kind, power)


def due(armed: Iterable[Armed], failpoint: Failpoint, instance: int, kind: str) -> Armed | None:
    """The first that must end the process at this point, if there is one."""
    return next((one for one in armed if one.fits(failpoint, instance, kind)), None)
