"""Logs in the forms in which people hand them on, and files that are no logs."""

import gzip
import json
from pathlib import Path

import pytest

from paxos.checker import LogFormatError, check_path, sources
from tests.support.core.log_formats import (
    FORMS,
    OTHERS,
    PLAIN,
    ROWS,
)


@pytest.mark.parametrize("form", FORMS)
def test_a_log_is_read_in_the_form_in_which_it_comes(form: str, tmp_path: Path) -> None:
    """Whatever the file is called, the verdict is that of the plain lines."""
    plain, given = tmp_path / "plain.jsonl", tmp_path / "given.log"
    plain.write_bytes(PLAIN)
    given.write_bytes(FORMS[form])
    verdict = check_path(given)
    assert verdict.verdict == "ok", verdict.as_text()
    assert verdict == check_path(plain)


def test_a_folder_may_be_packed_file_by_file(tmp_path: Path) -> None:
    """A packed file that lies beside the plain one is not read again."""
    for row in ROWS:
        path = tmp_path / f"{json.loads(row)['node']}.jsonl.gz"
        with gzip.open(path, "ab") as file:
            file.write(row)
    assert check_path(tmp_path).verdict == "ok"
    (tmp_path / "n1.jsonl").write_bytes(gzip.decompress((tmp_path / "n1.jsonl.gz").read_bytes()))
    (tmp_path / "n1.jsonl.gz").write_bytes(b"no log")
    assert check_path(tmp_path).verdict == "ok"


@pytest.mark.parametrize("what", OTHERS)
def test_another_kind_of_file_is_called_what_it_is(what: str, tmp_path: Path) -> None:
    """With what to do instead, and no word of a decoder."""
    make, said = OTHERS[what]
    (tmp_path / "given").write_bytes(make())
    with pytest.raises(LogFormatError, match=said) as refused:
        check_path(tmp_path / "given")
    assert "not JSON" not in str(refused.value)


def test_no_line_takes_all_the_room_there_is(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Nor does a small file that unpacks to a large one go on for ever."""
    monkeypatch.setattr(sources, "LINE_LIMIT_BYTES", 2000)
    monkeypatch.setattr(sources, "UNPACKED_LIMIT_BYTES", 100_000)
    path = tmp_path / "large"
    for data, said in (
        (
            PLAIN + b'{"v":1' + b" " * 3000,
            f"large:{len(ROWS) + 1} is not a log event: it is longer than",
        ),
        (gzip.compress(b" " * 1_000_000), "large:1 is not a log event: it is longer than"),
        (gzip.compress(PLAIN + b"\n" * 1_000_000), "unpacks to more than"),
    ):
        path.write_bytes(data)
        with pytest.raises(LogFormatError, match=said):
            check_path(path)
