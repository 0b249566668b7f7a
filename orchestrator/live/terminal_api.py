"""A daemon's live run, and the ``terminal/`` routes, through which the CLI controls it.

Commands that change something go through the controller's queue, like those of the web UI. Steps
that wait run on their own server thread. Otherwise a proposal without a majority would block the
``heal`` that lets it finish.
"""

import contextlib
import os
import shlex
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.clients.replies import (
    CommandReply,
    DiskReply,
    EndReply,
    LookReply,
    PlainReply,
    ProposalAnswer,
    RunState,
    StepReply,
    WarningField,
)
from orchestrator.admin.live_client import noted
from orchestrator.backends.node_code import current_code, outdated_warning
from orchestrator.backends.spec import ClusterSpec, code_of
from orchestrator.live.bells import Bells
from orchestrator.live.choice import Choice
from orchestrator.live.controller import NO_RUN, ActiveRun, LiveController
from orchestrator.live.disk_route import read_live_disk
from orchestrator.live.kv_commands import CLIENT_VERBS
from orchestrator.live.leader import retry_until_leader
from orchestrator.live.not_sent import was_not_sent
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.live.run_source import start_run
from orchestrator.utils.classes_warning import classes_warning, is_edited
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.command_hints import command
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.events.multi.slots import slot_name
from paxos.events.wording import display_text
from paxos.protocols import ProtocolName
from paxos.runner.script import row_names
from paxos.scenario import model as do
from paxos.scenario import verbs
from paxos.scenario.multi.actions import Applied
from paxos.worlds import WorldName

if TYPE_CHECKING:
    from orchestrator.admin.records.disks import Disks
    from orchestrator.live.run import LiveRun

_EXIT_CODES: Final = {"ok": 0, "failed": 1, "unknown": 3}
_RETRY_NOTE: Final = (
    "A write takes effect only once: if an earlier attempt got through, this is its stored result."
)
_MAX_WAIT_S: Final = 600
_CHECK_CODE_EVERY_S: Final = 3.0

# All local nodes of this process are forks of one server, which loads the code only once.
_local_code = cache(current_code)


class Daemon:
    """The owner of a cluster's live run, which lets the CLI find it. Implements ``ActiveRun``.

    Args:
        owner_pid: the process with which the daemon exits, or 0.
        is_of_web_ui: whether the web UI starts the nodes. Then the daemon waits for the next run
            when one has ended. Any other daemon exits.
        variant_names: the variants that the web UI may choose for those nodes.
    """

    _run: LiveRun
    _disks: Disks
    _discovery_file: Path

    def __init__(
        self,
        paths: LabPaths,
        spec: ClusterSpec,
        *,
        owner_pid: int = 0,
        is_of_web_ui: bool = False,
        variant_names: Sequence[str] = (),
    ) -> None:
        self.paths = paths
        self.spec = spec
        self._is_of_web_ui = is_of_web_ui
        self.controller = LiveController(self._begin, variant_names)
        self.address = (0, "")
        """The server's port and token."""
        self._discovery_stack = contextlib.ExitStack()
        self._owner_pid = owner_pid
        self._is_cluster_stopped = False
        self._check_code: Callable[[], str] = lambda: ""
        self._code_warning: WarningField = {}
        self._next_code_check_s = 0.0
        self._earlier_instance = 0

    # --- called by the controller ---------------------------------------------

    def _begin(self, bells: Bells, choice: Choice | None) -> ActiveRun:
        """Start a live run, and write the file by which the CLI finds it."""
        spec = self.spec
        if choice is not None:
            spec = replace(spec, protocol=choice.protocol, code=code_of(choice.variant, None))
        self._run, self._disks = start_run(self.paths, spec, bells, is_new=self._is_of_web_ui)
        self._run.notify_changes(self.controller.poll_soon)
        self.live = self._run.live
        self._code_warning = {}
        try:
            state = self.state()
            self._earlier_instance = state.get("before", {}).get("instance", 0)
            run_owner = LiveClient(
                self.live.run,
                # Containers that were already up keep their protocol.
                replace(spec, protocol=ProtocolName(state.get("protocol", ProtocolName.SINGLE))),
                os.getpid(),
                *self.address,
                is_of_web_ui=self._is_of_web_ui,
            )
            self._check_code = _code_check(run_owner)
            self._discovery_file = self._discovery_stack.enter_context(noted(self.paths, run_owner))
        except BaseException:
            self._run.end()
            raise
        return self

    def state(self) -> RunState:
        """Return the fields of ``live.json`` that describe this run."""
        state: RunState = {**self._run.state(), **self._code_warning}
        if state["stops_nodes"] and not self.spec.is_throwaway:
            up = ClusterHints(self.spec.world, self.spec.node_count, self.spec.protocol).up
            state["restart_hint"] = f"To start them again with their data, run `{command(up)}`."
        return state

    def command(self, data: Mapping[str, Any]) -> str:
        """Carry out one step."""
        try:
            return self._run.command(data)
        finally:
            self.live = self._run.live

    def look(self) -> bool:
        """Poll for changes. Stop a daemon whose discovery file, server or cluster is gone."""
        if not self._discovery_file.exists() or self._owner_pid not in {0, os.getppid()}:
            self._exit_with_run()
        is_changed = self._run.look()
        if time.monotonic() >= self._next_code_check_s:
            self._next_code_check_s = time.monotonic() + _CHECK_CODE_EVERY_S
            before, self._code_warning = self._code_warning, self._warning()
            is_changed |= before != self._code_warning
        if self._run.has_lost_cluster:
            self._exit_with_run()
        self.live = self._run.live
        return is_changed

    def stop_nodes_at_end(self) -> None:
        """Make :meth:`end` stop the nodes, even containers that would outlive the run."""
        self._run.stop_nodes_at_end()

    def end(self) -> EndReply:
        """Undo every fault, and write the run directory."""
        self._exit_with_run()
        self._run._is_cluster_stopped = self._is_cluster_stopped
        with self._discovery_stack:
            ended = self._run.end()
        classes = self.spec.classes
        is_empty = all(part.get("is_empty") for part in ended["parts"])
        if classes and not is_empty and is_edited(classes):
            ended["sentence"] += f" The nodes ran an earlier version of {classes.name}."
        if errors := self._run.class_errors.describe():
            ended |= {"warning": f"During this run, {errors}.", "exit_code": 1}
        elif ended["exit_code"] == 1 and (warning := self._warning_about_code()):
            ended["warning"] = warning
        return ended

    def _exit_with_run(self) -> None:
        if not self._is_of_web_ui:
            self.controller.stop()

    # --- called on server threads ---------------------------------------------

    def handlers(self) -> dict[str, Callable[[Mapping[str, Any]], PlainReply]]:
        """Return the handlers of the POSTs that run on server threads, by path."""
        return {
            "/live/disk": self._read_disk,
            "/terminal/order": self._order_in_part,
            "/terminal/look": self._look_inside,
            "/terminal/let-go": self._let_go,
        }

    def end_with_cluster(self) -> None:
        """End the run without starting any node, because the user has stopped the cluster."""
        self._is_cluster_stopped = True
        self.controller.stop()

    def _read_disk(self, data: Mapping[str, Any]) -> DiskReply:
        if self.controller.state()["state"] != "running":
            raise Refusal(409, NO_RUN)
        return read_live_disk(self._disks, data)

    def _look_inside(self, _data: Mapping[str, Any]) -> LookReply:
        def look() -> LookReply:
            try:
                return self._run.inside()
            except LabError as error:
                # For example, the Docker engine is gone.
                raise Refusal(503, str(error)) from error

        self.controller.poll_soon()
        return {**self.controller.do(look).result(), **self._warning()}

    def _let_go(self, _data: Mapping[str, Any]) -> PlainReply:
        """Handle the shutdown of the web UI's server that started this run."""
        if self._owner_pid:
            return self.controller.ask("end", {}).result()
        return {"sentence": "The CLI has used the live run, so it stays active until `make down`."}

    def _order_in_part(self, data: Mapping[str, Any]) -> StepReply:
        reply = self._order(data)
        if "propose" in data and self._earlier_instance:
            number, self._earlier_instance = self._earlier_instance, 0
            if "instance" not in data["propose"]:
                reply["sentence"] += (
                    f" The disks also hold instance {number}, from before this run; "
                    f"`--instance {number}` proposes there."
                )
        return {**reply, "run": self.live.run, **self._warning()}

    def _warning(self) -> WarningField:
        texts = (self._warning_about_code(), self._run.older_disk_warning)
        text = " ".join(filter(None, texts))
        return {"warning": text} if text else {}

    def _warning_about_code(self) -> str:
        text = self._check_code()
        if self.spec.classes:
            text = classes_warning(self.spec.classes, self._run.class_errors.describe()) or text
        return text

    def _order(self, data: Mapping[str, Any]) -> StepReply:
        if data.keys() & {*verbs.WAITS, "applied"}:
            return self._waiting(self.controller.do(lambda: self._run).result(), data)

        adds_filter = not data.keys().isdisjoint(verbs.FILTERS)

        def command() -> tuple[CommandReply, LiveRun, str]:
            response = self.controller.command(data)
            self._owner_pid = 0
            name = self._run.last_filter_name if adds_filter else self._run.last_request_name
            return response, self._run, name

        done, run, name = retry_until_leader(lambda: self.controller.do(command).result())
        text = done["sentence"]
        shows_name = adds_filter
        if adds_filter:
            undo = shlex.join(["release" if "hold" in data else "heal", name])
            text += f" The filter is named {name!r}; `{undo}` removes it."
        if "propose" in data:
            if not data["propose"].get("background", run.manual):
                return _wait(run, {"await": name, "limit_s": _MAX_WAIT_S})
            text += f" The request is named {name!r}."
            shows_name = True
        for verb in data.keys() & CLIENT_VERBS:
            fields = data[verb] if isinstance(data[verb], Mapping) else {}
            if not fields.get("background", run.manual):
                reply = _await_client(run, name)
                if verb == "retry" and reply["answers"][0]["outcome"] == "ok":
                    reply["sentence"] += f" {_RETRY_NOTE}"
                return reply
            shows_name = True
        if shows_name:
            return {"sentence": text, "live": done["live"], "name": name, "exit_code": 0}
        return {"sentence": text, "live": done["live"], "exit_code": 0}

    def _waiting(self, run: LiveRun, data: Mapping[str, Any]) -> StepReply:
        step = run.read_wait(data)
        match step.action:
            case do.Refuses(node):
                text = self.controller.do(lambda: run.see_refusal(step, node)).result()
                return {"sentence": text, "exit_code": 0}
            case do.Measure():
                with run.recorder.remembering():
                    return self._measure(run, step.action)
            case _:
                return _wait(run, data)

    def _measure(self, run: LiveRun, measure: do.Measure) -> StepReply:
        """Send each request as its own command, so that another terminal can inject faults."""
        request = {"at": measure.at, "instance": "new", "timeout_ms": measure.timeout_ms}
        names = []
        began = time.monotonic()
        for number, value in enumerate(row_names(measure)):
            time.sleep(max(0, began + number * measure.every_ms / 1000 - time.monotonic()))
            submitted = self._order({"propose": {**request, "value": value, "background": True}})
            names.append(submitted["name"])
            if not measure.every_ms:
                _wait(run, {"await": names[-1], "limit_s": _MAX_WAIT_S})
        _wait(run, {"await": names, "limit_s": _MAX_WAIT_S})
        figures = run.figures_of(names)
        reply = f"{measure.row}: {figures['ok']} of {len(names)} values were chosen"
        if figures["ok"]:
            reply += f", with a median latency of {figures['p50_ms']} ms"
        return {"sentence": f"{reply}.", "figures": figures, "exit_code": 0}


def _await_client(run: LiveRun, name: str) -> StepReply:
    """Wait for a Multi-Paxos request or workload. Only the client's timeouts limit the wait."""
    while "answers" not in (reply := _wait(run, {"await": name, "limit_s": _MAX_WAIT_S})):
        continue
    return reply


def _wait(run: LiveRun, data: Mapping[str, Any]) -> StepReply:
    try:
        action = run.wait(data)
    except TimeoutError as timeout:
        if run.live.ended is not None:
            raise Refusal(409, "The live run ended during the wait.") from timeout
        reply = str(timeout)
        return {"sentence": sentence(reply[0].upper() + reply[1:]), "exit_code": 1}
    match action:
        case do.Await(names):
            answers = [run.answer_to(name) for name in names]
            texts = []
            exit_codes = []
            for answer in answers:
                if "sentence" in answer:
                    texts.append(answer["sentence"])
                    exit_codes.append(answer["exit_code"])
                else:
                    texts.append(_describe(answer, run.details_of(answer["name"])))
                    exit_codes.append(_EXIT_CODES[answer["outcome"]])
            return {
                "sentence": " ".join(texts),
                "answers": answers,
                "exit_code": max(exit_codes),
            }
        case do.Learned(by=by, value=value, instance=instance):
            subject = f"{', '.join(by) or 'Every node'} {'have' if len(by) > 1 else 'has'}"
            value_text = repr(value) if value else "a value"
            reply = f"{subject} learned {value_text} in instance {run.number_of(instance)}."
        case Applied(by=by, slot=slot):
            subject = f"{', '.join(by) or 'Every running node'} {'have' if len(by) > 1 else 'has'}"
            reply = f"{subject} applied {f'slot {slot_name(slot)}' if slot else 'the latest slot'}."
        case do.Exits(node=node, code=code):
            reply = f"{node} exited with code {code}."
        case _:
            reply = "The expected events are in the log."
    return {"sentence": reply, "exit_code": 0}


def _describe(answer: ProposalAnswer, details: Mapping[str, Any]) -> str:
    """Describe the reply to a proposal."""
    wanted = repr(answer["wanted"])
    if answer["outcome"] == "ok":
        chosen = f"{answer['value']!r} is chosen in instance {answer['instance']}"
        other = f", not {wanted}; `--instance new` starts the next instance"
        return f"{chosen}{'' if answer['value'] == answer['wanted'] else other}."
    if was_not_sent(answer["reason"]):
        return (
            "Proposal not sent: cannot connect to the node. Start it, or use another node. "
            "As for any request without a reply, the recorded outcome is unknown."
        )
    if shortfall := details.get("too_few_promises"):
        promised = f"{shortfall['promise_count']} of {shortfall['member_count']} promised"
        reason = (
            f"no quorum ({promised} ballot {shortfall['ballot']}; {shortfall['quorum']} are needed)"
        )
    else:
        reason = display_text("reason", answer["reason"])
    if answer["outcome"] == "failed":
        return f"Proposal failed: {sentence(reason)} This request cannot get {wanted} chosen."
    return f"Outcome unknown: {sentence(reason)} {wanted} may still be chosen."


def _code_check(owner: LiveClient) -> Callable[[], str]:
    """Return a function that gives the warning, or "", for a run that has just started."""
    if owner.world == WorldName.DOCKER and not owner.is_of_web_ui:
        from orchestrator.backends.docker.images import container_code  # noqa: PLC0415 - slow to load

        return partial(container_code.containers_warning, owner.spec)
    hints = ClusterHints(owner.world, owner.node_count, owner.protocol)
    start = "repeat your `up` command" if owner.spec.is_throwaway else f"`{hints.up}`"
    remedy = f"run `{hints.make('down')}` and then {start}"
    code = _local_code() if owner.world == WorldName.LOCAL else current_code()
    return partial(outdated_warning, [code], "restart `make web`" if owner.is_of_web_ui else remedy)
