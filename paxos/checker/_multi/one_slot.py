"""One slot of a Multi-Paxos log as a single-decree log, for tools that show a single decision."""

from collections import Counter
from collections.abc import Iterable
from operator import itemgetter

from paxos.checker._multi.kinds import EPOCH_SLOT_COUNT, USED, epoch_of
from paxos.checker._multi.projection import Placed, project
from paxos.checker._multi.survey import Process, Survey, process_of
from paxos.checker.order import merge
from paxos.events import SCHEMA_VERSION, Line, line_id


def project_slot(lines: Iterable[Line], slot: int) -> tuple[list[Line], dict[str, str]]:
    """Return a slot's events as a log that the single-decree checker and reducer accept.

    Its only instance is the slot's number within its epoch. Besides the projection, the log has
    the nodes' starts and stops, and a Learn for each value that a node learned from another.

    Args:
        lines: valid events of a Multi-Paxos log, in any order.

    Returns:
        The events in merged order, numbered anew, and the real ID for each new ID.
    """
    merged = merge(lines)
    begins = {one["node"]: (one["incarnation"], one["seq"]) for one in reversed(merged)}
    survey = Survey({node: at for node, at in begins.items() if node != "orchestrator"})
    for line in merged:
        survey.add(line)
    (projected,) = project(list(enumerate(merged)), [slot], survey)
    by_id = {line_id(line): (place, line) for place, line in enumerate(merged)}
    placed = _with_learns(projected.events, by_id) + _lifecycle(merged, survey, slot)
    placed.sort(key=itemgetter(0))
    return _renumbered([line for _, line in placed], slot % EPOCH_SLOT_COUNT)


def _with_learns(events: list[Line], by_id: dict[str, Placed]) -> list[Placed]:
    """Add the Learn that stands for each Commit, Accept or Entries from which a node learned."""
    found: list[Placed] = []
    for line in events:
        if (source := by_id.get(line.get("learned_from", ""))) is not None:
            known = {name: line[name] for name in ("instance", "ballot", "value", "acceptors")}
            sent = _header(source[1]) | known | {"event": "learn_sent", "to": line["node"]}
            fields = {"event": "learn_received", "source": sent["node"], "cause": line_id(sent)}
            found += [(source[0], sent), (line["place"], _header(line) | known | fields)]
        found.append((line["place"], line))
    return found


def _lifecycle(merged: list[Line], survey: Survey, slot: int) -> list[Placed]:
    """Return the starts and stops of the nodes.

    ``node_ready`` is left out after a checkpoint that covers the slot. In a single-decree log it
    would mean that the node had lost the slot's votes.
    """
    found: list[Placed] = []
    compacted: set[Process] = set()
    for place, line in enumerate(merged):
        process, event = process_of(line), line["event"]
        if event == "node_started":
            start = {name: one for name, one in line.items() if name not in {"protocol", "disk"}}
            votes = {} if survey.may_vote(process, epoch_of(slot)) else {"votes": False}
            found.append((place, start | votes))
        elif event in USED:
            if event == "multi_recovered" and line["slot"] >= slot:
                compacted.add(process)
        elif event == "node_stopped" or (event == "node_ready" and process not in compacted):
            found.append((place, line))
    return found


def _header(line: Line) -> Line:
    return {name: line[name] for name in ("node", "incarnation", "seq", "at_ns")}


def _renumbered(lines: list[Line], instance: int) -> tuple[list[Line], dict[str, str]]:
    counts: Counter[Process] = Counter()
    # One real message can stand for two: an Accept also tells what is chosen.
    new_ids: dict[tuple[str, str], str] = {}
    events, real_ids = [], {}
    for line in lines:
        counts[process_of(line)] += 1
        new = {"v": SCHEMA_VERSION, **line, "seq": counts[process_of(line)]}
        for name in ("place", "learned_from", "cause"):
            new.pop(name, None)
        if "instance" in new:
            new["instance"] = instance
        kind = line["event"].rpartition("_")[0]
        if "to" in line:
            new_ids[line_id(line), kind] = line_id(new)
        elif (cause := new_ids.get((line.get("cause", ""), kind))) is not None:
            new["cause"] = cause
        events.append(new)
        real_ids[line_id(new)] = line_id(line)
    return events, real_ids
