"""The web UI displays an unusual file, or reports an error that names the cause."""

import base64
import gzip
import json
from typing import Any

import pytest

from paxos.events import decode, encode, event_id_of
from tests.support.core.log_formats import FORMS, OTHERS, PLAIN
from tests.support.web.drawing import long_run
from tests.support.web.nodejs import ask_node
from tests.support.web.sample_logs.malformed_logs import LINES, ODD, text_of, with_proposer


def ask(what: str, **more: Any) -> Any:
    return ask_node("odd.mjs", {"ask": what, **more})


class TestOtherImplementations:
    @pytest.mark.parametrize("odd", ODD)
    def test_any_proposer_state_is_displayed(self, odd: dict[str, Any]) -> None:
        """The log format leaves that state to the program that wrote the log."""
        events, position = with_proposer(odd)
        for answer in ask("happening", text=text_of(events), at=position):
            assert "Changes in memory" in answer
            assert "undefined" not in answer
            assert "[object" not in answer

    def test_unknown_field_is_displayed_with_its_keys(self) -> None:
        events, position = with_proposer(ODD[0])
        assert "name: waiting" in ask("happening", text=text_of(events), at=position)[0]


def test_unexpected_error_is_reported_and_ends_the_loading() -> None:
    """An endless “Loading …” would suggest that something is still to come."""
    said = ask("thrown", message="this.odd is not a function")
    assert said["busy"] is None
    assert said["trouble"].startswith("mine.jsonl could not be opened: this.odd is not a function.")


@pytest.mark.parametrize(
    "members", [[1, {"a": 2}, None], ["n1", "x", "constructor", "__proto__"], [[["n1"]]], ["n0"]]
)
def test_malformed_run_description_is_reported_instead_of_the_log(members: list[Any]) -> None:
    files = {"events.jsonl": text_of(LINES)}
    assert ask("files", files=files) is None
    assert ask("files", files={**files, "run.json": '{"members": ["n1", "n2"]}'}) is None
    said = ask("files", files={**files, "run.json": json.dumps({"members": members})})
    assert said.startswith("run.json is invalid")
    assert "line" not in said


def dropped(name: str, data: bytes, **more: bytes) -> Any:
    """Drop files on the web UI, and return the content that it reads or its error."""
    files = {name: data, **more}
    return ask(
        "dropped", files={file: base64.b64encode(raw).decode() for file, raw in files.items()}
    )


class TestLimits:
    @pytest.mark.parametrize(
        ("piece", "count", "expected"),
        [
            (b"\n", 1_000_000, "100,000 lines are blank"),
            (b"[", 500, "nested more than 200 levels"),
            (b"{},", 1_100_000, "2,000,000 entries"),
            (b"x", 40_000_000, "longer than 32 MB"),
        ],
    )
    def test_log_over_a_limit_is_refused(self, piece: bytes, count: int, expected: str) -> None:
        """The prefix of Docker Compose makes the web UI read the file without a worker."""
        said = dropped("a.jsonl.gz", gzip.compress(b"n1 | " + PLAIN + piece * count, 1))["said"]
        assert said.startswith("a.jsonl.gz, line ")
        assert expected in said

    @pytest.mark.parametrize(
        ("excess", "line", "expected"),
        [
            (b"{" + b"[" * 500 + b"\n", 1, "nested more than 200 levels"),
            (b"[" * 500, 1, "nested more than 200 levels"),
            (b"{}," * 1_100_000 + b"\n", 1, "2,000,000 entries"),
            (b"x" * 40_000_000, 1, "longer than 32 MB"),
            (b"\n" * 200_000, 180_001, "100,000 lines are blank"),
        ],
        ids=["nesting", "no newline", "entries", "length", "blank"],
    )
    def test_long_log_is_scanned_before_it_is_parsed(
        self, excess: bytes, line: int, expected: str
    ) -> None:
        """No line is a valid event, so parsing would have stopped at the first."""
        count = 80_000  # more than one piece of the scan
        said = dropped("a.jsonl", b'{"v":"%s"}\n' % (b"x" * 100) * count + excess)["said"]
        assert said.replace(",", "").startswith(f"a.jsonl line {count + line} ")
        assert expected in said

    def test_all_files_are_scanned_before_the_first_is_parsed(self) -> None:
        """The first file is invalid, so parsing would have stopped there."""
        said = ask("files", files={"a.jsonl": "{}\n", "b.jsonl": "[" * 500})
        assert said.startswith("b.jsonl, line 1, exceeds a limit")

    def test_deep_run_description_is_refused(self) -> None:
        said = dropped("a.jsonl", PLAIN, **{"run.json": b"[" * 300 + b"]" * 300})["said"]
        assert said.startswith("run.json exceeds a limit")

    def test_too_many_files_or_gzip_members_are_refused(self) -> None:
        """Each one costs time, even if it is empty."""
        more = {f"{number}.jsonl": b"" for number in range(1000)}
        assert "1,000 files" in dropped("a.jsonl", PLAIN, **more)["said"]
        assert "5,000 gzip files" in dropped("a.jsonl.gz", gzip.compress(b"") * 6000)["said"]


class TestFormats:
    """The page reads what `paxos-lab check` reads; tests/unit/paxos/checker/test_input_formats.py has the forms."""

    @pytest.mark.parametrize("form", sorted(FORMS))
    @pytest.mark.parametrize("name", ["given.log", "given.jsonl.gz"])
    def test_each_accepted_format_gives_the_same_events(self, form: str, name: str) -> None:
        reply = dropped(name, FORMS[form])
        assert "said" not in reply, reply
        assert reply["text"].replace("\r", "").encode() == PLAIN

    @pytest.mark.parametrize("what", sorted(OTHERS))
    def test_other_file_is_rejected_with_its_kind(self, what: str) -> None:
        said = dropped("given.jsonl", OTHERS[what][0]())["said"]
        assert said.startswith("given.jsonl")
        assert "threw" not in said
        assert "not JSON" not in said

    def test_run_description_in_utf16_is_read(self) -> None:
        run = {"run.json": '{"members": ["n1", "n2", "n3"]}'.encode("utf-16")}
        assert dropped("events.jsonl", PLAIN, **run) == dropped("events.jsonl", PLAIN)

    def test_legacy_code_page_is_rejected_but_a_replacement_character_is_a_value(self) -> None:
        assert "not valid UTF-8" in dropped("a.jsonl", PLAIN.decode().encode("cp1252"))["said"]
        valid = PLAIN.decode().replace("Ä", "\ufffd")
        assert dropped("a.jsonl", valid.encode())["text"] == valid

    def test_lines_of_several_nodes_are_put_in_order(self) -> None:
        """A tool that reads one container after another prints them node by node."""
        rows = PLAIN.splitlines(keepends=True)
        by_node = sorted(rows, key=lambda row: str(decode(row)["node"]))
        assert by_node != rows
        assert dropped("given.log", b"".join(b"x-1  | " + row for row in by_node)) == dropped(
            "given.log", PLAIN
        )

    def test_each_container_may_be_saved_in_a_file_of_its_own(self) -> None:
        files: dict[str, bytes] = {}
        for row in PLAIN.splitlines(keepends=True):
            name = f"{decode(row)['node']}.log"
            files[name] = files.get(name, b"") + row
        assert len(files) > 2
        first, *_ = files
        assert dropped(first, files.pop(first), **files) == dropped("given.log", PLAIN)

    def test_a_long_log_may_have_blank_lines(self, log: bytes) -> None:
        """The index still finds the lines, and an error gives the line number in the file."""
        rows = log.splitlines(keepends=True)
        loose = b"".join([*rows[:700], b"\n \r\n", *rows[700:], b"\n"])
        assert dropped("given.jsonl", loose) == {"text": log.decode(), "count": len(rows)}
        broken = loose.replace(rows[900], b'{"v":\n')
        assert "invalid at line 903" in dropped("given.jsonl", broken)["said"]


@pytest.fixture(scope="module")
def log() -> bytes:
    """A log so long that it is opened through an index."""
    content = b"".join(map(encode, long_run(22_000)))
    assert len(content) > 5_000_000
    return content


def test_the_odd_logs_are_within_the_format() -> None:
    """Otherwise the web UI would be right to refuse them."""
    for odd in ODD:
        events, position = with_proposer(odd)
        assert decode(encode(events[position]))["after"]["proposer"].items() >= odd.items()
        assert event_id_of(events[position]) == event_id_of(LINES[position])
