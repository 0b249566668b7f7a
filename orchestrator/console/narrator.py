"""Prints each event of a run as it arrives, for ``-v`` and ``logs``.

The events of the nodes reach the orchestrator in bursts. Each event is held for a moment before
it is printed, so that its cause at another node can be printed first, and so that a broadcast
(five Prepares) can be printed as one sentence.

The time beside a sentence is when the event reached the orchestrator, because the nodes'
clocks may be ahead or behind, and may jump.
"""

import contextlib
import threading
import time
from collections.abc import Collection, Iterator
from typing import Final, NoReturn

from rich.console import Console
from rich.text import Text

from orchestrator.console.event_stream import CauseWait, sentences
from orchestrator.console.fault_phases import ENDING, LEAKING, STARTING, TRANSITIONS, FaultPhases
from orchestrator.utils.wrapping import wrapped
from paxos.checker.order.happened_before import Merge, Relations, by_writer
from paxos.events import Event, bundled, event_id_of, level_of
from paxos.protocols import ProtocolName

_HOLD_S: Final = 0.06
_MIN_HOLD_S: Final = 0.03
"""Once an event has waited ``_HOLD_S``, every event that has waited ``_MIN_HOLD_S`` is printed."""
LEVELS: Final = {"story": 0, "detail": 1, "quiet": 2}
"""For each level of the event catalogue, the lowest verbosity at which it is printed."""
_INDENT: Final = " " * 11

_STYLES: Final = {
    "value_learned": "green",
    "slot_learned": "green",
    "leader_elected": "bold green",
    "leader_resigned": "red",
    "multi_nack_sent": "red",
    "multi_nack_received": "red",
    "multi_persisted": "cyan",
    "checkpoint_persisted": "cyan",
    "commands_answered": "bold",
    "nack_sent": "red",
    "nack_received": "red",
    "message_dropped": "red",
    "message_held": "magenta",
    "message_released": "magenta",
    "message_duplicated": "magenta",
    "message_reordered": "magenta",
    "fault_applied": "bold yellow",
    "fault_undone": "yellow",
    STARTING: "yellow",
    ENDING: "yellow",
    LEAKING: "yellow",
    "failpoint_hit": "bold yellow",
    "power_lost": "bold yellow",
    "timeout_fired": "magenta",
    "state_persisted": "cyan",
    "propose_answered": "bold",
    "expectation_checked": "dim",
}

_EXPECTED_EXIT_CODES: Final = frozenset({0, 137})
"""The exit codes of a clean stop and of SIGKILL."""
# These events are not narrated, because the report prints its own text for them.
_PRINTED_ELSEWHERE: Final = frozenset(
    {"run_started", "run_finished", "log_closed", "expectation_checked"}
)


class Narrator:
    """Prints a run's events on its own thread, so that no step waits for the terminal.

    Args:
        detail: 0 prints the main events, 1 adds details, and 2 prints everything.
    """

    def __init__(self, console: Console, detail: int = 0) -> None:
        self._console = console
        self._detail = detail
        self._printed_instances: Collection[int] = ()
        self._is_multi = False
        self._has_own_clock = False
        self._began_ns = 0
        self._latest_ns = 0
        # Each entry is an arrival time and a copy of the event.
        self._waiting: list[tuple[float, Event]] = []
        self._causes = CauseWait()
        self._relations = Relations()
        self._phases = FaultPhases()
        self._changed = threading.Condition()
        self._flushing = 0
        self._printing = False
        self._failure: Exception | None = None
        self._thread = threading.Thread(target=self._run, name="narrator", daemon=True)
        self._thread.start()

    def begin(self, instances: Collection[int], began_ns: int | None = None) -> None:
        """Print events of these instances, with times counted from now or from ``began_ns``."""
        with self._changed:
            self._printed_instances = frozenset(instances)
            self._has_own_clock = began_ns is not None
            self._began_ns = time.monotonic_ns() if began_ns is None else began_ns
            self._latest_ns = self._began_ns
            self._causes = CauseWait()
            self._phases = FaultPhases()
            self._relations = Relations()

    def put(self, events: list[Event]) -> None:
        """Queue events for printing. Any thread may call this."""
        arrival_ns = time.monotonic_ns()
        with self._changed:
            self._relations.learn(events)
            for event in events:
                if event["event"] == "run_started":
                    self._is_multi = event.get("protocol") == ProtocolName.MULTI
                # Keep hidden events too: they can be a cause, or show that a fault is ending.
                # Blank a rule's name, which differs per link and would split a broadcast.
                blank_rule = {"rule": ""} if "rule" in event else {}
                self._waiting.append((arrival_ns / 1e9, {**event, **blank_rule}))
            self._changed.notify_all()

    def flush(self) -> None:
        """Wait until all queued events are printed.

        Raises:
            Exception: the error that ended the printing thread.
        """
        with self._changed:
            self._flushing += 1
            self._changed.notify_all()
            while self._failure is None and (self._waiting or self._printing):
                self._changed.wait()
            self._flushing -= 1
            if self._failure is not None:
                raise self._failure

    def _is_printed(self, event: Event) -> bool:
        if event["event"] in TRANSITIONS:
            return True
        # These count as details: ignored messages, the orchestrator's own probes, and exits
        # that a fault event already reports.
        minor = (
            "ignored" in event
            or event.get("kind") == "probe"
            or (event["event"] == "node_exited" and event["exit_code"] in _EXPECTED_EXIT_CODES)
        )
        level = max(LEVELS[level_of(event)], 1 if minor else 0)
        if event["event"] in _PRINTED_ELSEWHERE or event.get("stop") or level > self._detail:
            return False
        instance = event.get("instance")
        # Do not filter a Multi-Paxos run by instance: in its events, `instance` is a slot number.
        return instance is None or instance in self._printed_instances or self._is_multi

    def _run(self) -> None:
        try:
            self._print_all()
        except Exception as error:  # Top level of the thread. flush() re-raises the error.
            with self._changed:
                self._failure = error
                self._changed.notify_all()

    def _print_all(self) -> NoReturn:
        while True:
            with self._changed:
                self._printing = False
                self._changed.notify_all()
                while not self._waiting:
                    self._changed.wait()
                remaining_s = self._waiting[0][0] + _HOLD_S - time.monotonic()
                if remaining_s > 0 and not self._flushing:
                    self._changed.wait(remaining_s)
                    continue
                arrivals_s = {event_id_of(event): arrival_s for arrival_s, event in self._waiting}
                due = list(self._take(arrivals_s))
                if self._waiting and not due:
                    self._changed.wait(_MIN_HOLD_S)  # An event may be waiting for its cause.
                self._printing = True
            # A closed pipe (`| head`) must not keep a run from finishing. Rich would end this
            # thread, and flush() would then wait forever.
            with contextlib.suppress(OSError, SystemExit):
                for bundle in sentences(due):
                    event = bundle.events[0]
                    if not self._has_own_clock:
                        # A transition did not arrive, so it gets the time of the row above.
                        at_s = (
                            0 if event["event"] in TRANSITIONS else arrivals_s[event_id_of(event)]
                        )
                        event = {**event, "at_ns": int(at_s * 1e9)}
                    self._print(event, bundle.text)

    def _take(self, arrivals_s: dict[str, float]) -> Iterator[Event]:
        """Yield the events that have waited long enough, with their causes and broadcasts."""
        now_s = time.monotonic()
        merged = Merge(by_writer(event for _, event in self._waiting), self._relations).run()
        end = self._causes.ready_count(merged, now_s)
        while end and arrivals_s[event_id_of(merged[end - 1])] > now_s - _MIN_HOLD_S:
            end -= 1
        if self._flushing:
            end = len(merged)
        due = list(filter(self._is_printed, self._phases.arrange(merged[:end])))
        later = merged[end:]
        while due:
            event = due.pop(0)
            yield event
            if event["node"] == "orchestrator":
                continue
            yield from _rest_of_fan_out(event, due)
            if not due:
                yield from self._phases.arrange(list(_rest_of_fan_out(event, later)))
        later_ids = {id(event) for event in later}
        self._waiting = [entry for entry in self._waiting if id(entry[1]) in later_ids]

    def _print(self, event: Event, sentence: str) -> None:
        if event["event"] == "step_started":
            self._console.print()
            for line in wrapped(sentence, self._console.width, first="> ", later="  "):
                self._console.print(Text(line, "bold"), soft_wrap=True)
            return
        # A cause may have arrived later than its effect. Keep the printed times from decreasing.
        self._latest_ns = max(self._latest_ns, event["at_ns"])
        milliseconds = (self._latest_ns - self._began_ns) // 1_000_000
        lines = wrapped(sentence, self._console.width - len(_INDENT)) or [""]
        style = _STYLES.get(event["event"], "")
        for number, line in enumerate(lines):
            margin = f"{milliseconds:>7} ms " if number == 0 else _INDENT
            self._console.print(Text.assemble((margin, "dim"), (line, style)), soft_wrap=True)


def _rest_of_fan_out(event: Event, following: list[Event]) -> Iterator[Event]:
    """Remove and yield the events in ``following`` that continue the broadcast of ``event``.

    Stop at the sender's first event that is not part of the broadcast, so that the order of a
    node's events never changes.
    """
    for other in list(following):
        if other["node"] != event["node"]:
            continue
        if len(list(bundled([event, other]))) != 1:
            return
        following[:] = [kept for kept in following if kept is not other]
        yield other
