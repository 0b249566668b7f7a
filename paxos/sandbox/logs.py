"""The metadata of a sandbox run, and checking of a log that the user has opened."""

import io
from collections.abc import Mapping
from typing import Any

from paxos import limits
from paxos.check import verdict_and_why
from paxos.checker import merge
from paxos.events import Event, LogFormatError, decode, encode
from paxos.runner.run_table import run_table
from paxos.sandbox.play import Play
from paxos.sandbox.recipe import SandboxError
from paxos.worlds import WorldName

_ORCHESTRATOR = "orchestrator"


def table_of(play: Play) -> dict[str, Any]:
    """Return the content of ``run.json``."""
    log_ranges: dict[str, list[dict[str, int | None]]] = {}
    for name, (incarnation, number) in play.starts.items():
        log_ranges[name] = [{"incarnation": incarnation, "first": number, "last": None}]
    for event in play.events:
        if event["node"] == _ORCHESTRATOR:
            continue
        node_ranges = log_ranges[event["node"]]
        if event["incarnation"] != node_ranges[-1]["incarnation"]:
            node_ranges.append({"incarnation": event["incarnation"], "first": 1, "last": None})
    for node in play.world.nodes.values():
        if node.up:
            log_ranges[node.name][-1]["last"] = node.seq
    return run_table(
        run=play.run_name,
        scenario=play.name,
        title=play.title,
        world=WorldName.SIM,
        members=play.recipe.members,
        instances=play.instances,
        pieces=log_ranges,
        settings=play.settings,
        variant=play.recipe.implementation.name,
        quorums=play.recipe.implementation.roles.quorums,
        protocol=play.recipe.protocol,
    )


def check_jsonl(jsonl: str, table: Mapping[str, Any] | None = None) -> dict[str, Any]:
    """Check a log that the user has opened.

    Args:
        jsonl: the events of all nodes, in any order.
        table: the content of its ``run.json``, if available.

    Returns:
        ``verdict`` and ``why``, as in the files of those names, and ``line_count``.

    Raises:
        SandboxError: the log is malformed. The message gives the line and the reason.
    """
    events = read_events(jsonl)
    merged = merge(events)
    try:
        return {**verdict_and_why(merged, table), "line_count": len(events)}
    except LogFormatError as error:
        raise SandboxError(str(error)) from error


def read_events(jsonl: str) -> list[Event]:
    """Parse a log's events in file order, skipping blank lines.

    Raises:
        SandboxError: a line is not a valid event. The message gives its number.
    """
    events: list[Event] = []
    skipped = limits.SkippedLines()
    for number, raw in enumerate(io.BytesIO(jsonl.encode(errors="surrogatepass")), 1):
        try:
            limits.check_length(raw)
            limits.check_json(raw)
            if not raw.startswith(b"{") and not raw.decode(errors="replace").strip():
                skipped.add(number, raw)
                continue
            event = decode(raw.removesuffix(b"\n"))
            if b"\\u" in raw or not raw.isascii():
                # Encoding fails on a lone surrogate, which a valid log cannot contain.
                encode(event)
            events.append(event)
        except (LogFormatError, UnicodeEncodeError, limits.LimitError) as error:
            raise SandboxError(f"line {number} is not a log event: {error}") from error
    return events
