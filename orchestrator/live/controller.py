"""A daemon's controller, which owns at most one live run and serialises the commands to it.

Requests arrive on server threads. Everything that touches a cluster is queued and runs in order
on the controller thread (:meth:`LiveController.work`). That must be the main thread (see
``serve_during``), because local processes live only as long as the thread that started them, and
because the thread that receives Ctrl-C undoes the faults.

A bell wakes an event stream when there is something new to send; see ``bells``.
"""

import queue
import sys
import time
import traceback
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future
from contextlib import nullcontext, suppress
from dataclasses import dataclass, field
from typing import Any, Final, Protocol

from orchestrator.admin.clients.replies import (
    BeginReply,
    CommandReply,
    EndNotice,
    EndReply,
    LiveState,
    Phase,
    PlainReply,
    RunState,
)
from orchestrator.live.bells import Bells
from orchestrator.live.choice import Choice, read_choice
from orchestrator.live.offer import Offer
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.results.feed import Feed
from orchestrator.results.streaming.live_verdict import LiveVerdict
from orchestrator.utils.errors import LabError
from orchestrator.utils.signals import undisturbed

MAX_EVENT_STREAMS: Final = 12
"""The maximum number of open event streams. A browser opens one per tab."""

NO_RUN: Final = "No live run is active: start one first."

_MAX_QUEUED_JOBS: Final = 16
_POLL_EVERY_S: Final = 1.0
_CLOSING: Final = "The server is shutting down."
_NO_OFFER: Final = Offer(available=False, why=NO_RUN)


@dataclass(slots=True)
class Live:
    """The state of a live run that event streams read.

    Attributes:
        verdict: the live checker's latest result, which may be far behind the feed.
        progress: a progress message while the run is ending; empty until then.
        ended: the result, once the run has ended. If a long run continues in a new part,
            ``next`` names that part.
    """

    run: str
    feed: Feed
    verdict: LiveVerdict | None = None
    progress: str = ""
    ended: EndReply | EndNotice | None = None


class ActiveRun(Protocol):
    """An active live run. Only the controller thread uses it."""

    live: Live

    def state(self) -> RunState:
        """Return the fields of ``live.json`` that describe this run."""

    def command(self, data: Mapping[str, Any]) -> str:
        """Carry out one step, and return a sentence that describes what was done.

        Raises:
            Refusal: the step was not carried out, or only in part.
        """

    def look(self) -> bool:
        """Poll for changes that no command caused; return whether there were any."""

    def stop_nodes_at_end(self) -> None:
        """Make :meth:`end` stop the nodes, even containers that would outlive the run."""

    def end(self) -> EndReply:
        """Undo every fault, and write the run directory."""


@dataclass(slots=True)
class _Job[T]:
    do: Callable[[], T]
    ends_run: bool = False
    answer: Future[T] = field(default_factory=Future)


class LiveController:
    """The owner of at most one live run, its event streams and its command queue.

    Args:
        begin: starts a live run, or raises ``LabError`` if the cluster is not usable.
        variant_names: the variants that a request to start a run may choose.
    """

    def __init__(
        self, begin: Callable[[Bells, Choice | None], ActiveRun], variant_names: Sequence[str] = ()
    ) -> None:
        self._begin_run = begin
        self._variant_names = variant_names
        self._jobs: queue.Queue[_Job[Any] | None] = queue.Queue(_MAX_QUEUED_JOBS)
        self._active: ActiveRun | None = None
        self._state: RunState = _NO_OFFER.as_state()
        self._phase: Phase = "none"
        self._closing = False
        self._is_poll_queued = False
        # The reply to every `end` that arrives too late to be carried out. No client can cancel it.
        self._last_result: Future[PlainReply] = Future()
        self._last_result.set_running_or_notify_cancel()
        self.bells = Bells()
        self.live: Live | None = None
        """The active run, or the one that ended last."""

    # --- called on server threads -------------------------------------------

    def state(self) -> LiveState:
        """Return the content of ``live.json``."""
        if self._phase != "none" and self.live is not None and self.live.ended is None:
            return self.state_of(self.live)
        return _NO_OFFER.as_state(self._phase)

    def state_of(self, live: Live) -> LiveState:
        """Return the content of ``live.json`` for an active run, without blocking."""
        state = self._state.copy()
        if progress := live.progress:
            state |= {"why": progress, "progress": progress}
        return {
            **state,
            "run": live.run if live.ended is None else None,
            "state": self._phase if live is self.live else "none",
            "line_count": live.feed.count,
            "epoch": live.feed.epoch,
        }

    def ask(self, verb: str, data: Mapping[str, Any]) -> Future[PlainReply]:
        """Queue ``begin``, ``commands`` or ``end`` for the controller thread.

        Returns:
            A future for the response, which may raise :class:`Refusal`.

        Raises:
            Refusal: the queue is full, or the server is shutting down.
        """
        do: dict[str, Callable[[], PlainReply]] = {
            "begin": lambda: self._begin(data),
            "commands": lambda: self.command(data),
            "end": lambda: self._end(stop_nodes=data.get("stop_nodes") is True),
        }
        if verb == "end" and self._closing:
            return self._last_result
        return self._queue(_Job(do[verb], ends_run=verb == "end"))

    def do[T](self, work: Callable[[], T]) -> Future[T]:
        """Queue any work that needs an active run. Otherwise like :meth:`ask`."""

        def with_run() -> T:
            self._require_run()
            return work()

        return self._queue(_Job(with_run))

    def poll_soon(self) -> None:
        """Queue a poll of the active run, unless one is waiting already."""

        def poll() -> None:
            self._is_poll_queued = False
            self._poll()

        if not self._is_poll_queued:
            self._is_poll_queued = True
            try:
                self._queue(_Job(poll))
            except Refusal:
                self._is_poll_queued = False

    def _queue[T](self, job: _Job[T]) -> Future[T]:
        if self._closing:
            raise Refusal(503, _CLOSING)
        try:
            self._jobs.put_nowait(job)
        except queue.Full:
            raise Refusal(429, "Too many commands are queued: wait for them to finish.") from None
        return job.answer

    # --- called on the controller thread ------------------------------------

    def work(self) -> None:
        """Run queued jobs until :meth:`stop` or an interrupt."""
        # If the queue was full, stop() could not add its sentinel, so check the flag too.
        polled_s = time.monotonic()
        while not (self._closing and self._jobs.empty()):
            with suppress(queue.Empty):
                job = self._jobs.get(timeout=_POLL_EVERY_S)
                if job is None:
                    return
                self._carry_out(job)
            # Poll even if jobs keep arriving, because a poll also starts a new part when the
            # current part is full.
            if time.monotonic() - polled_s >= _POLL_EVERY_S:
                self._poll()
                polled_s = time.monotonic()

    def stop(self) -> None:
        """Make :meth:`work` return after the jobs that are already queued."""
        self._closing = True
        with suppress(queue.Full):
            self._jobs.put_nowait(None)

    def close(self) -> None:
        """Reject the queued jobs, and end the live run if there is one.

        A client that has asked to end the run gets its result.
        """
        self._closing = True
        results = [self._last_result] if self._last_result.running() else []
        while True:
            try:
                job = self._jobs.get_nowait()
            except queue.Empty:
                break
            if job is None or not job.answer.set_running_or_notify_cancel():
                continue
            if job.ends_run:
                results.append(job.answer)
            else:
                job.answer.set_exception(Refusal(503, _CLOSING))
        try:
            if self._active is not None:
                self._end()
        except Refusal as refused:
            raise LabError(refused.sentence) from refused
        except Exception as error:  # Top-level handler: the server must still exit.
            traceback.print_exc(file=sys.stderr)
            raise LabError(f"the run was aborted by a bug in Paxos Lab: {error!r}") from error
        finally:
            for result in results:
                self._answer_with_last_run(result)
            if self.live is not None:
                self.live.feed.close()

    def _answer_with_last_run(self, answer: Future[PlainReply]) -> None:
        ended = None if self.live is None else self.live.ended
        if ended is not None and "verdict" in ended:
            answer.set_result(ended)
        else:
            answer.set_exception(Refusal(503, _CLOSING))

    def _carry_out(self, job: _Job[Any]) -> None:
        # A signal that arrives while the run is ending must not discard the run's result.
        with undisturbed() if job.ends_run else nullcontext():
            self._answer(job)

    def _answer(self, job: _Job[Any]) -> None:
        if not job.answer.set_running_or_notify_cancel():
            return
        try:
            answer = job.do()
        except Refusal as refused:
            job.answer.set_exception(refused)
        except Exception as error:  # Top-level handler: the controller keeps running.
            traceback.print_exc(file=sys.stderr)
            job.answer.set_exception(Refusal(500, f"Internal error (a bug in Paxos Lab): {error}"))
        except BaseException:
            job.answer.set_exception(Refusal(503, _CLOSING))
            raise
        else:
            job.answer.set_result(answer)

    def _begin(self, data: Mapping[str, Any]) -> BeginReply:
        if self._active is not None:
            raise Refusal(
                409, f"The live run {self._active.live.run} is already active: attach to it."
            )
        choice = read_choice(data, self._variant_names)
        self._set_phase("beginning")
        try:
            self._active = self._begin_run(self.bells, choice)
        except LabError as error:
            raise Refusal(503, sentence(f"Cannot start a live run: {error}")) from error
        finally:
            if self._active is None:
                self._set_phase("none")
        if self.live is not None:
            self.live.feed.close()
        self._state = self._active.state()
        self.live = self._active.live
        self._set_phase("running")
        result = f"The live run {self.live.run} has started."
        return {"sentence": result, "run": self.live.run, "live": self.state()}

    def command(self, data: Mapping[str, Any]) -> CommandReply:
        """Carry out one step, and notify all event streams."""
        active = self._require_run()
        try:
            result = active.command(data)
        finally:
            # A step that failed part-way may also have changed the state.
            self._refresh(active)
        return {"sentence": result, "live": self.state()}

    def _refresh(self, active: ActiveRun) -> None:
        """Publish the run's state. If the run has started a new part, point the streams to it."""
        self._state = active.state()
        old, self.live = self.live, active.live
        if old is not None and old is not self.live:
            message = f"The run continues in {self.live.run}."
            old.ended = {"run": old.run, "next": self.live.run, "sentence": message}
        self.bells.ring()

    def _require_run(self) -> ActiveRun:
        if self._active is None:
            raise Refusal(409, NO_RUN)
        return self._active

    def _end(self, *, stop_nodes: bool = False) -> EndReply:
        active = self._require_run()
        if stop_nodes:
            active.stop_nodes_at_end()
        # Defer interrupts: the run would be lost if one came after the run is detached from the
        # controller and before it has ended.
        with undisturbed():
            return self._end_of(active)

    def _end_of(self, active: ActiveRun) -> EndReply:
        self.live = active.live
        self._set_phase("ending")
        # Detach the run first, so that it is over even if collecting it fails.
        self._active = None
        run = active.live.run
        result: EndReply | EndNotice = {"run": run, "sentence": "The run was aborted."}
        try:
            result = active.end()
        except LabError as error:
            why = sentence(f"The run was aborted: {error}")
            result = {"run": run, "sentence": f"{why} Its directory has the events so far."}
            raise Refusal(500, result["sentence"]) from error
        finally:
            active.live.ended = result
            self._set_phase("none")
        return result

    def _poll(self) -> None:
        if self._active is None:
            return
        try:
            if self._active.look():
                self._refresh(self._active)
        except LabError as error:
            # For example, Docker is gone. Commands report that, and the run can still be ended.
            print(f"Cannot poll the live run's nodes: {error}", file=sys.stderr)
        except Exception:  # Top-level handler: the controller keeps running.
            traceback.print_exc(file=sys.stderr)

    def _set_phase(self, phase: Phase) -> None:
        self._phase = phase
        self.bells.ring()
