"""The JSON that a daemon sends, for the daemon and its clients; see docs/reference/http-api.md.

====================  ===============================================
``live.json``         :class:`LiveState`
``live/begin``        :class:`BeginReply`
``live/commands``     :class:`CommandReply`
``live/disk``         :class:`DiskReply`
``live/end``          :class:`EndReply`
``terminal/order``    :class:`StepReply`
``terminal/look``     :class:`LookReply`
``terminal/let-go``   :class:`EndReply`, or :class:`PlainReply` if the run stays active
====================  ===============================================

Any POST may get a :class:`RefusalReply` instead. A daemon keeps running when the code is updated,
so a client may talk to an earlier release. Therefore a new field must be ``NotRequired``.
"""

from collections.abc import Mapping
from typing import Any, Literal, NotRequired, TypedDict, final

type Phase = Literal["none", "beginning", "running", "ending"]


class PlainReply(TypedDict):
    """The fields of every reply to a POST that was carried out.

    Attributes:
        ok: added when the reply is sent, so a client always has it.
        sentence: a message for the user.
    """

    ok: NotRequired[Literal[True]]
    sentence: str


class RefusalReply(TypedDict):
    """The reply to a POST that was not carried out, or only in part.

    Attributes:
        run: present only if a run is still active.
    """

    ok: Literal[False]
    sentence: str
    run: NotRequired[str]


class WarningField(TypedDict, total=False):
    """A warning about the nodes' code or disks, if there is one."""

    warning: str


# --- live.json ----------------------------------------------------------------


class ActiveFault(TypedDict):
    """A network fault or a message filter. ``heal`` takes its name."""

    name: str
    verb: str
    text: str


class CurrentPart(TypedDict):
    """The part that a long run is in. ``verdict`` is the worst of the earlier parts."""

    number: int
    previous: str
    verdict: str


class CodeFields(TypedDict, total=False):
    """The code that the nodes run. The lab's own single-decree Paxos has neither field."""

    protocol: str
    classes: dict[str, str]


class HeldFields(TypedDict, total=False):
    """The messages and timers that wait for manual delivery."""

    held: list[dict[str, Any]]
    held_count: int


class RunState(CodeFields, HeldFields, WarningField):
    """The fields of ``live.json`` that describe the cluster, and its run if one is active.

    Attributes:
        why: a message that describes the run, or says how to get one.
        instances: the number of each instance that the run has named.
        instance: the name of the instance that a proposal goes to.
        commands: the verbs that the run accepts.
        has_choice: whether a new run may choose its protocol and a variant.
        can_choose: whether enough nodes can vote to choose a value.
        before: what the nodes held when the run started.
        changes: the result of each recent ``add`` or ``remove``, or ``None`` while it runs.
    """

    v: int
    available: bool
    why: str
    world: str | None
    members: list[str]
    instances: dict[str, int]
    instance: str | None
    down: list[str]
    paused: list[str]
    faults: list[ActiveFault]
    commands: list[str]
    has_choice: NotRequired[bool]
    # Only an active run has the remaining fields.
    unavailable: NotRequired[list[str]]
    can_choose: NotRequired[bool]
    stops_nodes: NotRequired[bool]
    restart_hint: NotRequired[str]
    command_count: NotRequired[int]
    part: NotRequired[CurrentPart]
    before: NotRequired[Mapping[str, Any]]
    changes: NotRequired[dict[str, RequestAnswer | None]]
    progress: NotRequired[str]


class LiveState(RunState):
    """The content of ``live.json``.

    Attributes:
        run: the name of the active run.
        line_count: the number of log events in its event stream, which ``epoch`` identifies.
    """

    run: str | None
    state: Phase
    line_count: int
    epoch: str | None


# --- commands -----------------------------------------------------------------


class CommandReply(PlainReply):
    """The reply to a command of the web UI, with the state after it."""

    live: LiveState


class BeginReply(CommandReply):
    """The reply to the start of a run."""

    run: str


class DiskReply(PlainReply):
    """A page of a node's records, as docs/reference/stored-formats.md describes it."""

    disk: dict[str, Any]


@final
class ProposalAnswer(TypedDict):
    """The result of a single-decree proposal.

    Attributes:
        wanted: the proposed value.
        value: the chosen value, if it is known.
        yours: whether the chosen value is the one that this client proposed.
    """

    name: str
    wanted: str
    instance: int
    outcome: str
    value: str | None
    yours: bool
    reason: str


class KvReplyFields(TypedDict, total=False):
    """The reply of the key-value store; see :class:`~paxos.runner.multi.kv_interface.KvReply`."""

    status: str | None
    revision: int | None
    found: bool | None
    value: str | None
    reason: str
    lease: str
    ttl_s: int


@final
class MultiAnswer(KvReplyFields):
    """The result of a Multi-Paxos request, workload, replacement or change of the voters."""

    name: str
    exit_code: int
    outcome: str
    sentence: str
    # A request has these. A replacement has ``node`` too.
    op: NotRequired[str]
    key: NotRequired[str]
    node: NotRequired[str]
    # A workload counts its requests by outcome.
    outcomes: NotRequired[Mapping[str, int]]
    # A replacement says where the old disk is kept.
    old_disk: NotRequired[str | None]
    # A change of the voters has these once it has taken effect.
    voters: NotRequired[list[str]]
    spares: NotRequired[list[str]]


type RequestAnswer = ProposalAnswer | MultiAnswer


class StepReply(PlainReply, WarningField):
    """The reply to a step of the CLI, which ``--json`` prints.

    Attributes:
        live: the state after a step that does not wait.
        name: the name of a new message filter, or of a request that continues in the background.
        answers: the results of the requests that the step has waited for.
        figures: the measurements of ``measure``.
    """

    exit_code: int
    run: NotRequired[str]
    live: NotRequired[LiveState]
    name: NotRequired[str]
    answers: NotRequired[list[RequestAnswer]]
    figures: NotRequired[dict[str, float | None]]


class LookReply(PlainReply, WarningField):
    """The nodes and the active faults of a run.

    Attributes:
        conditions: whether each node is ``running``, ``paused`` or ``exited``.
        exit_codes: those of the nodes that have exited.
        endpoints: the ``paxos`` and ``control`` addresses of each local node.
        no_container: the nodes whose containers were removed.
        standing: a description of each active fault.
        log_failure: why the log could not be written.
    """

    run: str
    conditions: Mapping[str, str]
    exit_codes: dict[str, int]
    endpoints: dict[str, dict[str, str]]
    no_container: list[str]
    standing: list[str]
    log_failure: NotRequired[str]


# --- the end of a run ---------------------------------------------------------


class PartOutcome(TypedDict):
    """The result of one part of a run. Only a long run has several parts.

    Attributes:
        reason: the checker's first reason for the verdict ``unknown``.
        is_empty: present if no value was proposed, so that there was nothing to check.
        not_checked: the checks that were left out, each with ``rules`` and a ``reason``.
        log_failure: why the part could not be written.
        note: any other problem with its directory.
    """

    run: str
    verdict: str
    exit_code: int
    reason: NotRequired[str]
    older_disks: NotRequired[list[str]]
    is_empty: NotRequired[bool]
    is_partial: NotRequired[bool]
    not_checked: NotRequired[list[dict[str, Any]]]
    log_failure: NotRequired[str]
    note: NotRequired[str]
    # Only Multi-Paxos has the remaining fields.
    operations: NotRequired[int]
    linearizable: NotRequired[str]
    headline: NotRequired[str]
    anomaly: NotRequired[str]


@final
class EndReply(PlainReply, WarningField):
    """The result of a run, with the ``verdict`` and ``exit_code`` of its worst part.

    Attributes:
        run: the name of the last part.
        parts: missing in the reply of a release that had no long runs.
        is_undone: whether no fault remains on the containers, networks or disks that are kept.
        headline: a description of the most informative violation. It also starts ``sentence``.
    """

    run: str
    verdict: str
    exit_code: int
    parts: NotRequired[list[PartOutcome]]
    is_undone: NotRequired[bool]
    log_failure: NotRequired[str]
    headline: NotRequired[str]


@final
class EndNotice(PlainReply):
    """An end without a verdict: the run was aborted, or continues in the part ``next``."""

    run: NotRequired[str]
    next: NotRequired[str]
