"""A comparison of the web UI's disk panel with the disks themselves."""

import json
from collections import Counter

from orchestrator.admin._records.listing import list_records
from paxos.events import logged_value
from tests.support.web.nodejs import ask_node
from tests.support.web.server import text_of


def panels(lines, protocol="single"):
    """Return what each node's disk panel shows at the end of a log."""
    return ask_node("disk.mjs", {"text": text_of(lines), "isMulti": protocol == "multi"})


def compare_with_disks(lines, disks):
    """Assert that each record shown as durable is on its disk. Count the rows' kinds."""
    seen = Counter()
    for node, panel in panels(lines, disks.protocol).items():
        listing = list_records(disks, node, 0)
        seen.update(panel["conditions"])
        assert listing["can_start"] == (panel["conditions"][-1:] not in (["lost"], ["damaged"]))
        if not listing["can_start"]:
            continue
        stored = {one["number"]: one for one in listing["records"] if one["status"] == "ok"}
        texts = {one["text"] for one in stored.values()}
        if min(stored) > 1 and panel["rows"] and panel["rows"][0].get("number") != min(stored):
            # The node crashed between writing a checkpoint and reporting it.
            seen["unreported checkpoint"] += 1
            newer = (row for row in panel["rows"] if row.get("number", 0) > min(stored))
            panel["rows"] = list(newer)
        for row in panel["rows"]:
            line = row["line"]
            seen.update([f"{row['status']} row", line["event"]])
            if line["event"] == "multi_persisted" and line["accepted"]:
                # The panel and the terminal abbreviate a batch differently.
                record = json.loads(stored[row["number"]]["raw"])["record"]
                pair = record["accepted"] | {"value": logged_value(record["accepted"]["value"])}
                assert (record["instance"], pair) == (line["slot"], line["accepted"])
            elif "number" in row:
                assert stored[row["number"]]["text"] == row["text"], (node, row)
            elif row["status"] in {"synced", "survived"}:
                assert row["text"] in texts, (node, row)
    return seen
