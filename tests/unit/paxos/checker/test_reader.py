"""Tests of reading directories and files, and of detecting missing events."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from paxos.checker import LogFormatError, Run, Verdict, check_lines, check_path, merge
from paxos.checker.input.reader import load
from paxos.events import Event, encode, event_id_of
from tests.support.core.checker_cases import last_seq, reasons, table, write
from tests.support.core.log_builder import build

RUN = """
client n1 apple
phase1 1.n1 by n1 n2 n3
phase2 1.n1 apple by n1 n2 n3
n1 learns 1.n1 apple by n1 n2
n1 learn 1.n1 apple by n1 n2 to n2
n2 gets learn 1.n1 from n1
n2 learns 1.n1 apple by n1 n2
"""


class TestFolders:
    def test_run_directory_is_checked_against_run_json(self, tmp_path: Path) -> None:
        events = build(f"{RUN}\ninstance 2\nn1 accept 1.n1 plum to n2")
        assert check_lines(events).verdict == "violated"
        write(tmp_path, events)
        (tmp_path / "run.json").write_text(json.dumps(table(events)))
        verdict = check_path(tmp_path)
        assert verdict.verdict == "ok", verdict.as_text()
        assert (verdict.scenario, verdict.world) == ("basic", "local")
        assert list(verdict.chosen) == [1]

    def test_node_may_have_logged_nearly_2_to_the_53_events(self, tmp_path: Path) -> None:
        earlier_count = 2**53 - 1000
        events = build(RUN)
        text = json.dumps([events, table(events)])
        text = re.sub(r'"n1/1/(\d+)', lambda old: f'"n1/1/{int(old[1]) + earlier_count}', text)
        events, description = json.loads(text)
        for event in events:
            if event["node"] == "n1":
                event["seq"] += earlier_count
        for piece in description["pieces"]["n1"]:
            piece["first"] += earlier_count
            piece["last"] += earlier_count
        write(tmp_path, events)
        (tmp_path / "run.json").write_text(json.dumps(description))
        verdict = check_path(tmp_path)
        assert (verdict.verdict, list(verdict.chosen)) == ("ok", [1]), verdict.as_text()

    def test_other_instances_are_counted_at_the_highest_incarnation(self, tmp_path: Path) -> None:
        events = build(f"{RUN}\ninstance 2\nn1 accept 1.n1 plum to n2")
        counts = []
        for incarnation in (1, 2**31):
            text = json.dumps([events, table(events)]).replace('"n1/1/', f'"n1/{incarnation}/')
            renumbered, description = json.loads(text)
            own_events = [event for event in renumbered if event["node"] == "n1"]
            for entry in (*own_events, *description["pieces"]["n1"]):
                entry["incarnation"] = incarnation
            folder = tmp_path / str(incarnation)
            folder.mkdir()
            write(folder, renumbered)
            (folder / "run.json").write_text(json.dumps(description))
            verdict = check_path(folder)
            assert verdict.verdict == "ok", reasons(verdict)
            counts.append(load(folder).other_line_count)
        assert counts[0] == counts[1] > 0

    def test_a_merged_file_gives_the_same_verdict(self, tmp_path: Path) -> None:
        events = build(RUN)
        merged = tmp_path / "mine.jsonl"
        merged.write_bytes(b"".join(encode(event) for event in merge(events)))
        folder = tmp_path / "folder"
        folder.mkdir()
        assert check_path(merged).as_json() == check_path(write(folder, events)).as_json()

    def test_events_are_read_where_nodes_have_no_files(self, tmp_path: Path) -> None:
        """A folder that keeps only the merged log can be checked."""
        events = build(RUN)
        (tmp_path / "events.jsonl").write_bytes(b"".join(encode(event) for event in events))
        (tmp_path / "history.jsonl").write_text('{"operation": 1}\n')
        assert check_path(tmp_path).verdict == "ok"

    def test_several_files_are_one_log(self, tmp_path: Path) -> None:
        """Nodes' files may come from anywhere."""
        write(tmp_path, build(RUN))
        files = sorted(tmp_path.glob("*.jsonl"))
        assert check_path(*files).verdict == "ok"
        assert check_path(files[0]).verdict == "unknown"

    def test_duplicate_event_counts_once(self, tmp_path: Path) -> None:
        """The nodes' files and the merged one may be given together."""
        events = build(RUN)
        write(tmp_path, events)
        (tmp_path / "events.jsonl").write_bytes(b"".join(encode(event) for event in events))
        assert check_path(*sorted(tmp_path.glob("*.jsonl"))).verdict == "ok"

    def test_evidence_includes_the_dropped_states(self, tmp_path: Path) -> None:
        """A violation carries its events as they are in the file."""
        events = build("client n1 apple\nphase1 1.n1 by n1\nn1 accept 1.n1 apple to n2")
        received = next(event for event in events if event["event"] == "promise_received")
        received["before"] = received["after"] = {"learner": {}}
        violation = check_path(write(tmp_path, events)).violations[0]
        assert violation.rule == "R4"
        assert received in violation.lines
        assert all(event in events for event in violation.lines)

    def test_orchestrator_file_alone_is_not_a_node_log(self, tmp_path: Path) -> None:
        """The merged log next to it is read instead."""
        events = build(RUN)
        write(tmp_path, [event for event in events if event["node"] == "orchestrator"])
        assert check_path(tmp_path).verdict == "unknown"
        (tmp_path / "events.jsonl").write_bytes(b"".join(encode(event) for event in events))
        assert check_path(tmp_path).verdict == "ok"


class TestNoLogs:
    def test_missing_path_is_reported(self, tmp_path: Path) -> None:
        with pytest.raises(LogFormatError, match="nowhere: no such file"):
            check_path(tmp_path / "nowhere")

    def test_directory_of_runs_lists_the_runs(self, tmp_path: Path) -> None:
        inner = tmp_path / "20260101-basic"
        inner.mkdir()
        write(inner, build(RUN))
        with pytest.raises(
            LogFormatError, match="choose one of its subdirectories: 20260101-basic"
        ):
            check_path(tmp_path)

    @pytest.mark.parametrize(
        ("text", "why"),
        [
            ("hello\n", "not JSON"),
            ("[1, 2]\n", "a line must be a JSON object"),
            ('{"event": "won"}\n', "no such event"),
            ('{"event": []}\n', "no such event"),
            ('{"event": "timer_set"}\n', "lacks node"),
            ("\0\0\0\0\n", "not JSON"),
            ("\xff\n", "not JSON"),
            ("[" * 100_000 + "\n", "nested too deeply"),
            ('{"event": "step_started", "say": "\\ud800"}\n', "lone surrogate"),
        ],
    )
    def test_malformed_line_is_rejected_with_its_number(
        self, tmp_path: Path, text: str, why: str
    ) -> None:
        good = build(RUN)[0]
        path = tmp_path / "n1.jsonl"
        path.write_bytes(encode(good) + text.encode("latin-1") + encode(good))
        with pytest.raises(LogFormatError, match=rf"n1\.jsonl:2 is not a log event: .*{why}"):
            check_path(tmp_path)

    @pytest.mark.parametrize(
        "change",
        [
            {"v": 2},
            {"seq": 0},
            {"seq": 1 << 60},
            {"incarnation": 1 << 70},
            {"node": "n"},
            {"cause": f"n1/1/{'9' * 5000}"},
            {"ballot": f"{'9' * 5000}.n1"},
            {"accepted": {"ballot": f"{'9' * 5000}.n1", "value": "apple"}},
            {"source": f"n{'9' * 5000}"},
        ],
    )
    def test_impossible_numbers_are_refused(self, change: dict[str, Any]) -> None:
        """A hostile event gives an error message, never an arithmetic traceback."""
        events = build(RUN)
        index = next(n for n, event in enumerate(events) if event["event"] == "promise_received")
        events[index] = {**events[index], **change}
        with pytest.raises(LogFormatError, match=rf"^line {index + 1} of the input: "):
            check_lines(events)

    def test_numbers_in_unused_events_are_validated(self, tmp_path: Path) -> None:
        """A timer event with a huge seq is rejected like any other."""
        event = {
            **build(RUN)[0],
            "event": "timer_set",
            "seq": 1 << 53,
            "instance": 1,
            "timer": "ask",
            "token": 0,
            "after_ms": 5,
        }
        del event["cluster"], event["members"], event["settings"], event["variant"]
        (tmp_path / "n1.jsonl").write_bytes(encode(event))
        with pytest.raises(LogFormatError, match=r"n1\.jsonl:1 .*too large"):
            check_path(tmp_path)

    @pytest.mark.parametrize(
        "instances",
        [[1], {"1": 2}, [{"instance": 1}], [{"instance": 1, "promised": "x", "accepted": None}]],
    )
    def test_a_disk_read_of_another_shape_is_refused(self, instances: object) -> None:
        """Its items have no kind in the catalogue, so they are checked here."""
        events = build(f"{RUN}\nn3 killed\nread n3 1.n1 with 1.n1 apple")
        events[-1]["instances"] = instances
        with pytest.raises(LogFormatError, match="disk_read"):
            check_lines(events)

    @pytest.mark.parametrize(
        "changes",
        [
            {"members": ["x"]},
            {"members": 3},
            {"instances": {"main": 0}},
            {"instances": None},
            {"pieces": {"n1": [{"incarnation": 1}]}},
            {"pieces": {"n1": [{"incarnation": 1, "first": "1", "last": None}]}},
        ],
    )
    def test_malformed_run_json_is_rejected(self, tmp_path: Path, changes: dict[str, Any]) -> None:
        events = build(RUN)
        write(tmp_path, events)
        (tmp_path / "run.json").write_text(json.dumps(table(events, **changes)))
        with pytest.raises(LogFormatError, match=r"run\.json is not a valid run description"):
            check_path(tmp_path)

    def test_run_json_without_members_is_rejected(self, tmp_path: Path) -> None:
        events = build(RUN)
        write(tmp_path, events)
        whole = table(events)
        del whole["members"]
        (tmp_path / "run.json").write_text(json.dumps(whole))
        with pytest.raises(LogFormatError, match="it lacks 'members'"):
            check_path(tmp_path)

    def test_files_of_two_runs_are_rejected(self, tmp_path: Path) -> None:
        events = build(RUN)
        paths = []
        for name in ("one", "two"):
            folder = tmp_path / name
            folder.mkdir()
            (folder / "run.json").write_text(json.dumps(table(events)))
            paths.append(write(folder, events))
        with pytest.raises(LogFormatError, match="several runs"):
            check_path(*paths)


def tear(path: Path) -> None:
    """Truncate a file in the middle of its last line."""
    path.write_bytes(path.read_bytes()[:-20])


class TestTornLines:
    def test_truncated_last_line_makes_the_verdict_unknown(self, tmp_path: Path) -> None:
        """The file is still a log, but later events are lost."""
        tear(write(tmp_path, build(RUN)) / "n2.jsonl")
        verdict = check_path(tmp_path)
        assert verdict.verdict == "unknown"
        assert "the last line of n2.jsonl is truncated" in reasons(verdict)

    def test_truncated_merged_log_affects_every_node(self, tmp_path: Path) -> None:
        """It may lack events of any node."""
        path = tmp_path / "events.jsonl"
        path.write_bytes(b"".join(encode(event) for event in build(RUN)))
        tear(path)
        verdict = check_path(tmp_path)
        assert {uncertainty.node for uncertainty in verdict.unknown} == {"n1", "n2", "n3"}

    def test_truncated_line_after_the_recorded_end_is_ignored(self, tmp_path: Path) -> None:
        """All events of the run are present."""
        events = build(RUN)
        write(tmp_path, events)
        tear(tmp_path / "n3.jsonl")
        pieces = table(events)["pieces"]
        pieces["n3"][0]["last"] -= 1
        (tmp_path / "run.json").write_text(json.dumps(table(events, pieces=pieces)))
        assert check_path(tmp_path).verdict == "ok"

    def test_truncated_line_of_a_killed_node_is_ignored_after_a_disk_read(
        self, tmp_path: Path
    ) -> None:
        """Events are logged before their effects, so the lost event had no effect."""
        write(
            tmp_path,
            build(f"{RUN}\nn3 nack 1.n1 for 2.n2\nn3 killed\nread n3 1.n1 with 1.n1 apple"),
        )
        tear(tmp_path / "n3.jsonl")
        assert check_path(tmp_path).verdict == "ok"

    def test_truncated_line_in_the_middle_is_rejected(self, tmp_path: Path) -> None:
        write(tmp_path, build(RUN))
        path = tmp_path / "n2.jsonl"
        first, rest = path.read_bytes().split(b"\n", 1)
        path.write_bytes(first[:40] + b"\n" + rest)
        with pytest.raises(LogFormatError, match=r"n2\.jsonl:1 is not a log event"):
            check_path(tmp_path)


def check_script(script: str, **changes: Any) -> Verdict:
    """Check a script against a run description that covers all of it, with changes."""
    events = build(script)
    return check_lines(events, table(events, **changes))


def check_and_replay(events: list[Event], pieces: dict[str, Any]) -> str:
    """Check events against a run description with these pieces."""
    return check_lines(events, table(events, pieces=pieces)).verdict


def shift(event: Event, by: int) -> Event:
    """Return an event renumbered as if its node had logged more before it."""
    shifted = {**event, "seq": event["seq"] + by}
    node, _, seq = event.get("cause", "orchestrator/1/1").split("/")
    if node != "orchestrator":
        shifted["cause"] = f"{node}/1/{int(seq) + by}"
    return shifted


class TestPieces:
    def test_log_that_ends_early_makes_the_verdict_unknown(self) -> None:
        """The orchestrator saw more events of n2 than the log has."""
        events = build(RUN)
        pieces = table(events)["pieces"]
        pieces["n2"][0]["last"] += 3
        verdict = check_lines(events, table(events, pieces=pieces))
        assert verdict.verdict == "unknown"
        assert "the log of n2 ends at n2/1/" in reasons(verdict)

    def test_events_before_the_piece_are_ignored(self) -> None:
        """A running cluster's log begins long before the run."""
        events = build(RUN)
        shifted = [
            event if event["node"] == "orchestrator" else shift(event, 100) for event in events
        ]
        pieces = {
            node: [{"incarnation": 1, "first": 101, "last": 100 + last_seq(events, node)}]
            for node in ("n1", "n2", "n3")
        }
        run = table(events, pieces=pieces)
        assert check_lines(shifted, run).verdict == "ok"
        assert check_lines(shifted).verdict == "unknown"
        # What stands before the piece may be anything, gaps included.
        earlier = shift(events[0], 41)
        assert check_lines([earlier, *shifted], run).verdict == "ok"

    def test_killed_node_that_restarted_is_complete(self) -> None:
        """The restart shows whether its last writes reached the disk."""
        script = f"{RUN}\nn3 killed\nn3 back 1.n1 with 1.n1 apple"
        events = build(script)
        pieces = table(events)["pieces"]
        pieces["n3"] = [
            {"incarnation": 1, "first": 1, "last": None},
            {"incarnation": 2, "first": 1, "last": 3},
        ]
        assert check_script(script, pieces=pieces).verdict == "ok"

    @pytest.mark.parametrize("ended", [True, False])
    def test_events_of_a_later_run_are_ignored(self, ended: bool) -> None:
        """Files hold entire incarnations, so anything may follow the piece.

        Only the state that the next start recovered is used.
        """
        script = f"{RUN}\nn3 killed\nn3 back 1.n1 with 1.n1 apple\n" + "n3 nack 1.n1 for 2.n2\n" * 3
        events = [event for event in build(script) if event_id_of(event) != "n3/2/5"]
        assert check_lines(events).verdict == "unknown"
        pieces = table(events)["pieces"]
        pieces["n3"][0]["last"] = None if ended else pieces["n3"][0]["last"] - 1
        assert check_and_replay(events, pieces) == "ok"
        if ended:
            unread = [event for event in events if event_id_of(event) != "n3/2/3"]
            assert check_and_replay(unread, pieces) == "unknown"
            forgot = [event for event in events if event["event"] != "state_recovered"]
            forgot[-3] = {**forgot[-3], "seq": 2}
            assert forgot[-3]["event"] == "node_ready"
            assert check_and_replay(forgot, pieces) == "violated"

    def test_a_node_that_stayed_down_unread_is_unknown(self) -> None:
        """Its last writes may or may not be on disk, which affects R6 (b) and what is chosen."""
        script = f"{RUN}\nn3 killed"
        pieces = table(build(script))["pieces"]
        pieces["n3"] = [{"incarnation": 1, "first": 1, "last": None}]
        verdict = check_script(script, pieces=pieces)
        assert verdict.verdict == "unknown"
        uncertain = [name for name, rule in verdict.rules.items() if rule.verdict == "unknown"]
        assert uncertain == ["R6", "agreement", "validity"]

    @pytest.mark.parametrize("end", ["n3 killed\nread n3 1.n1 with 1.n1 apple", "n3 stops"])
    def test_node_with_a_known_end_is_complete(self, end: str) -> None:
        """A disk_read or a node_stopped closes the last incarnation."""
        script = f"{RUN}\n{end}"
        pieces = table(build(script))["pieces"]
        pieces["n3"] = [{"incarnation": 1, "first": 1, "last": None}]
        assert check_script(script, pieces=pieces).verdict == "ok"

    def test_node_that_was_down_throughout_needs_no_events(self) -> None:
        """None of its events belong to the run, so none are missing."""
        script = """
        client n1 apple
        phase1 1.n1 by n1 n2
        phase2 1.n1 apple by n1 n2
        """
        events = build(script)
        pieces = {**table(events)["pieces"], "n3": []}
        assert check_script(script, pieces=pieces).verdict == "ok"
        without = [event for event in events if event["node"] != "n3"]
        assert check_lines(without, table(events, pieces=pieces)).verdict == "ok"

    def test_state_from_before_the_run_is_not_checked(self) -> None:
        """n3 was down when the run began, so its earlier state is not a violation."""
        script = f"n3 killed\nn3 back 4.n2 with 3.n2 plum\n{RUN}".replace("n1 n2 n3", "n1 n2")
        events = [
            event for event in build(script) if (event["node"], event["incarnation"]) != ("n3", 1)
        ]
        pieces = {
            **table(events)["pieces"],
            "n3": [{"incarnation": 2, "first": 1, "last": 3}],
        }
        assert check_and_replay(events, pieces) == "ok"

    def test_incarnation_without_events_leaves_no_gap(self) -> None:
        """The orchestrator never saw incarnation 2, and the next one uses the same disk."""
        script = f"{RUN}\nn3 killed\nn3 back 1.n1 with 1.n1 apple"
        events = [
            {**event, "incarnation": 3} if event["incarnation"] == 2 else event
            for event in build(script)
        ]
        pieces = table(events)["pieces"]
        pieces["n3"] = [
            {"incarnation": 1, "first": 1, "last": None},
            {"incarnation": 3, "first": 1, "last": 3},
        ]
        assert check_lines(events, table(events, pieces=pieces)).verdict == "ok"
        assert check_lines(events).verdict == "ok"

    def test_empty_incarnation_makes_unexplained_state_unknown(self) -> None:
        """Its events may have been lost, so an unexplained pair is not a violation."""
        script = f"{RUN}\nn3 killed\nn3 back 1.n1 with 1.n1 apple"
        events = [
            {**event, "incarnation": 3} if event["incarnation"] == 2 else event
            for event in build(
                script.replace("back 1.n1 with 1.n1 apple", "back 7.n1 with 7.n1 fig")
            )
        ]
        verdict = check_lines(events)
        assert (verdict.verdict, verdict.violations) == ("unknown", ())
        assert "has no event of its incarnation 2" in reasons(verdict)

    def test_empty_incarnation_does_not_excuse_a_proven_violation(self) -> None:
        """The accepted value is lost, whatever happened in between."""
        script = f"{RUN}\nn3 killed\nn3 back 1.n1"
        events = [
            {**event, "incarnation": 3} if event["incarnation"] == 2 else event
            for event in build(script)
        ]
        assert check_lines(events).violations[0].rule == "R6"

    def test_referenced_incarnation_without_events_is_a_gap(self) -> None:
        script = f"{RUN}\nn3 killed\nn3 back 1.n1 with 1.n1 apple\nn3 prepare 5.n3 to n1"
        script += "\nn1 gets prepare 5.n3\nn3 killed\nn3 back 1.n1 with 1.n1 apple"
        events = [
            event for event in build(script) if (event["node"], event["incarnation"]) != ("n3", 2)
        ]
        verdict = check_lines(events)
        assert verdict.verdict == "unknown"
        assert "has no event of its incarnation 2" in reasons(verdict)

    def test_a_learner_seen_for_longer_than_an_acceptor_is_unknown(self) -> None:
        """n1 learns from an event of n2 that lies after n2's recorded end."""
        events = build(RUN)
        kept = [event for event in events if event["node"] != "n2"]
        own = [event for event in events if event["node"] == "n2"]
        asked = next(n for n, event in enumerate(own) if event["event"] == "accept_received")
        kept += own[:asked]
        pieces = table(kept)["pieces"]
        verdict = check_lines(kept, table(kept, pieces=pieces))
        assert verdict.verdict == "unknown", verdict.as_text()
        uncertain = [name for name, rule in verdict.rules.items() if rule.verdict == "unknown"]
        assert uncertain == ["R5"]

    def test_piece_without_events_is_missing(self) -> None:
        """run.json lists a piece of n3's log that no file has."""
        events = build(RUN)
        verdict = check_lines([event for event in events if event["node"] != "n3"], table(events))
        assert verdict.verdict == "unknown"
        assert "the log of n3 has no event of its incarnation 1" in reasons(verdict)

    def test_member_without_a_piece_is_missing(self) -> None:
        """Every member must be listed, even with no events."""
        pieces = table(build(RUN))["pieces"]
        del pieces["n2"]
        verdict = check_script(RUN, pieces=pieces)
        assert "run.json lists no part of n2's log" in reasons(verdict)


class TestWithoutRunJson:
    def test_a_log_that_begins_later_is_unknown(self) -> None:
        """The missing first events might matter."""
        events = [event for event in build(RUN) if event_id_of(event) != "n2/1/1"]
        verdict = check_lines(events)
        assert verdict.verdict == "unknown"
        assert "event n2/1/1 is missing" in reasons(verdict)

    def test_reference_past_the_end_of_a_log_is_a_gap(self) -> None:
        """n1 refers to an event after the end of n2's log."""
        events = build(RUN)
        sent = next(
            event for event in events if event["node"] == "n2" and event["event"] == "accepted_sent"
        )
        cut = [event for event in events if event["node"] != "n2" or event["seq"] < sent["seq"]]
        verdict = check_lines(cut)
        assert verdict.verdict == "unknown", verdict.as_text()
        assert f"refers to {event_id_of(sent)}" in reasons(verdict)

    def test_running_node_is_complete(self) -> None:
        """No event says that it exited, or refers to a later event of it."""
        assert check_lines(build(RUN)).verdict == "ok"

    def test_two_events_with_one_id_make_the_verdict_unknown(self) -> None:
        """Whichever is right, this node's log cannot be trusted."""
        events = build(RUN)
        index = next(n for n, event in enumerate(events) if event["event"] == "promise_sent")
        events.append({**events[index], "ballot": "7.n3", "to": "n3"})
        verdict = check_lines(events)
        assert verdict.verdict == "unknown", verdict.as_text()
        assert f"two different events have the ID {event_id_of(events[index])}" in reasons(verdict)

    def test_file_with_another_nodes_event_is_not_trusted(self, tmp_path: Path) -> None:
        events = build(RUN)
        write(tmp_path, events)
        (tmp_path / "n2.jsonl").write_bytes(
            (tmp_path / "n2.jsonl").read_bytes()
            + encode(next(x for x in events if x["node"] == "n1"))
        )
        verdict = check_path(tmp_path)
        assert verdict.verdict == "unknown"
        assert "is an event of n1, not of n2" in reasons(verdict)

    @pytest.mark.parametrize(
        ("field", "value", "what"),
        [("members", ["n1", "n2"], "members"), ("cluster", "another", "clusters")],
    )
    def test_events_of_two_clusters_make_the_verdict_unknown(
        self, field: str, value: object, what: str
    ) -> None:
        """Nodes that name different members or clusters were not one cluster."""
        events = build(RUN)
        events[2] = {**events[2], field: value}
        verdict = check_lines(events)
        assert verdict.verdict == "unknown"
        assert f"name different {what}" in reasons(verdict)

    def test_without_members_no_quorum_is_known(self) -> None:
        """Rules that count acceptors cannot be checked."""
        events = [
            {**event, "seq": event["seq"] - 2} if event["node"] != "orchestrator" else event
            for event in build("n1 prepare 1.n1 to n2\nn2 gets prepare 1.n1")
            if event["event"] not in {"node_started", "node_ready"}
        ]
        verdict = check_lines(events)
        assert "no event lists the cluster's members" in reasons(verdict)
        assert verdict.rules["R4"].verdict == "unknown"


class TestEmptyLogs:
    def test_an_empty_file_is_not_safe(self, tmp_path: Path) -> None:
        """An empty log does not show whether nothing happened or nothing was written."""
        (tmp_path / "n1.jsonl").touch()
        verdict = check_path(tmp_path)
        assert verdict.verdict == "unknown"
        assert {rule.verdict for rule in verdict.rules.values()} == {"unknown"}
        assert "the log is empty" in reasons(verdict)

    def test_nodes_that_did_nothing_are_not_safe(self) -> None:
        verdict = check_lines(build("nodes 3"))
        assert verdict.verdict == "unknown"
        assert "no event of any instance to check" in reasons(verdict)

    def test_run_without_events_in_its_instances_is_not_safe(self) -> None:
        """run.json lists instance 9, and nothing happened there."""
        events = build(RUN)
        verdict = check_lines(events, table(events, instances={"main": 9}))
        assert verdict.verdict == "unknown"
        assert verdict.chosen == {9: None}


def test_error_about_a_long_name_is_short() -> None:
    """An untrusted run.json may contain anything, and the web UI shows the error."""
    with pytest.raises(LogFormatError, match="invalid node name") as raised:
        Run.parse({"members": ["n1", "9" * 5_000], "instances": {}, "pieces": {}})
    assert len(str(raised.value)) < 200
