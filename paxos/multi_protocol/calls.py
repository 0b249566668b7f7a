"""The table of one node's open client calls: those that have no reply yet.

Every driver uses this table to give each call's command a *name*: a session and a number.
"""

from collections.abc import Callable
from typing import Final

from paxos.multi_protocol.commands import WRITES, Command, Name, validate
from paxos.multi_protocol.data import InvalidCommand
from paxos.multi_protocol.limits import LIMITS, Limits
from paxos.multi_protocol.store import session_owner

NUMBERS_PER_INCARNATION: Final = 10**10


class CallRefused(Exception):
    """The node refused the command, so the command has no effect. Another node may take it."""


class TooManyCalls(CallRefused):
    """The node has reached its limit of open calls."""


class Calls[Call]:
    """The calls that wait for each command. A call is any object of the driver's, such as a future.

    The store uses a command's session and number to recognise a repeat. If a write has no session,
    the node *lends* it one of the node's own, such as ``n1/original/7`` (node, disk, counter). The
    write then takes effect at most once even if the node sends it to several leaders. The node
    reuses these sessions, also after a restart, so it needs only as many as its peak number of
    open calls.

    The command numbers in a lent session start above ``incarnation * NUMBERS_PER_INCARNATION``,
    where the incarnation is the node's count of starts. Otherwise a command from before a restart
    that is chosen late could be mistaken for a new command with the same number. Two copies of a
    directory have the same incarnation, so a driver may add a random ``offset`` for each start.

    A session must not reach the numbers of the next start, or the store would take that start's
    writes for repeats. So a session that has used up its numbers is replaced by a new one. To keep
    that rare, each epoch that the node has reached adds its length to the numbers. A session's
    answered writes each take a slot of their own, so they alone never use up its numbers.

    Args:
        epoch: returns the node's epoch. A restart must not lower it.
    """

    def __init__(
        self,
        node: str,
        disk: str,
        incarnation: int,
        limits: Limits = LIMITS,
        *,
        offset: int = 0,
        epoch: Callable[[], int] = lambda: 0,
    ) -> None:
        self._limits = limits
        self._max_count = limits.open_call_count
        self._incarnation = incarnation
        self._epoch = epoch
        self._node = node
        self._prefix = f"{node}/{disk}/"
        offset %= NUMBERS_PER_INCARNATION // 2
        self._first_number = self._number_before(incarnation) + offset
        self._last_numbers: dict[str, int] = {}
        self._free_sessions: list[str] = []
        self._lent_count = 0
        self._read_prefix = self._prefix + "read"
        self._read_session = self._read_prefix
        self._read_session_count = 1
        self._calls: dict[Name, list[Call]] = {}
        self._count = 0

    def __len__(self) -> int:
        return self._count

    def open(self, request: Command, call: Call, *, votes: bool) -> Command:
        """Register a call, and return its command with the session and number to use in the log.

        Args:
            request: the command, with an empty session if the client has none.
            votes: whether the node's disk votes. The store runs a write in a lent session only if
                the lending node's disk votes.

        Raises:
            InvalidCommand: the command is malformed or too large.
            CallRefused: the node cannot take it now.
        """
        if session_owner(request.session) is not None:
            raise InvalidCommand("a session name must not contain a slash")
        if request.op == "expire":
            raise InvalidCommand("only a node may expire a lease; revoke it instead")
        validate(request if request.session else request._replace(session="none"))
        if self._count >= self._max_count:
            raise TooManyCalls(
                f"{self._node} already has {self._max_count:,} open calls; try again later"
            )
        if request.op not in WRITES:
            # A read or a renewal always gets a new name, so a retry cannot get the result of an
            # earlier slot.
            command = self._named(request, self._session_for_read())
        elif request.session:
            command = request
        elif votes:
            command = self._named(request, self._borrow_session())
        else:
            raise CallRefused(f"{self._node}'s disk does not vote; send writes to another node")
        self._calls.setdefault(command.name, []).append(call)
        self._count += 1
        return command

    def close(self, name: Name) -> list[Call]:
        """Remove and return the calls that wait for a command."""
        calls = self._calls.pop(name, [])
        self._count -= len(calls)
        session, _ = name
        if calls and session_owner(session) and not session.startswith(self._read_prefix):
            self._free_sessions.append(session)
        return calls

    def cancel(self, name: Name, call: Call) -> bool:
        """Remove one call. Return whether it was the last call that waited for the command."""
        calls = self._calls.get(name, [])
        if call not in calls:
            return False
        if len(calls) == 1:
            self.close(name)
            return True
        calls.remove(call)
        self._count -= 1
        return False

    def _borrow_session(self) -> str:
        while self._free_sessions:
            session = self._free_sessions.pop()
            if not self._is_used_up(session):
                return session
        self._lent_count += 1
        return f"{self._prefix}{self._lent_count}"

    def _session_for_read(self) -> str:
        # Many reads share a slot, so they do use up a session. The store does not keep it.
        if self._is_used_up(self._read_session):
            del self._last_numbers[self._read_session]
            self._read_session_count += 1
            # In hexadecimal, because the longest prefix leaves room for only five more characters.
            self._read_session = f"{self._read_prefix}{self._read_session_count:x}"
        return self._read_session

    def _is_used_up(self, session: str) -> bool:
        return self._last_numbers.get(session, 0) >= self._number_before(self._incarnation + 1)

    def _number_before(self, incarnation: int) -> int:
        """Return the number above which an incarnation would begin, if it started now."""
        return incarnation * NUMBERS_PER_INCARNATION + self._limits.start_of(self._epoch())

    def _named(self, request: Command, session: str) -> Command:
        number = self._last_numbers.get(session, self._first_number) + 1
        self._last_numbers[session] = number
        return request._replace(session=session, number=number)
