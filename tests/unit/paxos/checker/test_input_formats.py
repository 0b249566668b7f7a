"""Logs in the forms in which people hand them on, and files that are no logs."""

import gzip
import io
import json
import tarfile
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest

from paxos.checker import LogFormatError, check_path, sources
from paxos.events import encode
from tests.support.core.log_builder import build
from tests.unit.paxos.checker.test_planted_faults import GOOD

ROWS = [encode(line) for line in build(GOOD.replace("apple", "Äpfel"))]
PLAIN = b"".join(ROWS)
TIME = b"2026-01-02T03:04:05.123456789Z "


def prefixed(before: bytes, between: bytes = b"") -> bytes:
    """The log as something prints it that puts a word before each line."""
    return b"".join(before + row + between for row in ROWS)


FORMS: dict[str, bytes] = {
    "gzip": gzip.compress(PLAIN),
    "gzip in two parts": gzip.compress(PLAIN[:5000]) + gzip.compress(PLAIN[5000:]),
    "UTF-16 of PowerShell": PLAIN.replace(b"\n", b"\r\n").decode().encode("utf-16"),
    "UTF-16, big end first": "\N{BYTE ORDER MARK}".encode("utf-16-be")
    + PLAIN.decode().encode("utf-16-be"),
    "UTF-16 without a mark": PLAIN.decode().encode("utf-16-le"),
    "a byte order mark": b"\xef\xbb\xbf" + PLAIN,
    "lines of Windows": PLAIN.replace(b"\n", b"\r\n"),
    "blank lines": b"\n" + prefixed(b"", b"\n  \n"),
    "docker compose logs": prefixed(b"n1-1  | "),
    "docker compose logs, in colour": prefixed(b"\x1b[36mn1-1  | \x1b[0m"),
    "docker compose logs, with times": prefixed(b"paxos-n1-1 | " + TIME),
    "docker logs with times": prefixed(TIME),
    "what containers say beside": b"Attaching to n1-1, n2-1\n"
    + prefixed(b"n1-1  | ", b"n2-1  | a warning {of theirs}\n")
    + b"n1-1 exited with code 137\n",
    "all at once": gzip.compress(prefixed(b"n1-1  | ").decode().encode("utf-16")),
}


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


def zipped() -> bytes:
    """An archive with the log in it."""
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as archive:
        archive.writestr("events.jsonl", PLAIN)
    return file.getvalue()


def tarred(mode: str) -> bytes:
    """The same, of the other kind."""
    file = io.BytesIO()
    with tarfile.open(fileobj=file, mode=mode) as archive:  # type: ignore[call-overload]
        entry = tarfile.TarInfo("events.jsonl")
        entry.size = len(PLAIN)
        archive.addfile(entry, io.BytesIO(PLAIN))
    return file.getvalue()


OTHERS: dict[str, tuple[Callable[[], bytes], str]] = {
    "zip": (zipped, "given is a zip archive: unpack it"),
    "tar": (lambda: tarred("w"), "given is a tar archive: unpack it"),
    "tar.gz": (lambda: tarred("w:gz"), "given is a tar archive: unpack it"),
    "tar.xz": (lambda: tarred("w:xz"), "given is packed with xz: unpack it"),
    "array": (lambda: b"[" + b",".join(ROWS) + b"]", "a JSON array, .*`jq -c '.\\[\\]'` makes"),
    "indented": (lambda: json.dumps(json.loads(ROWS[0]), indent=1).encode(), "several lines"),
    "other JSON": (lambda: b'{"operation":1}\n', "its JSON is of no event"),
    "page": (lambda: b"<!DOCTYPE html>\n<p>n1</p>", "it is a page"),
    "table": (lambda: b"node,event,seq\nn1,x,1\n", "it is a table \\('node,event,seq'\\)"),
    "text": (lambda: b"All went well.\n", "it is plain text \\('All went well.'\\)"),
    "picture": (lambda: b"\x89PNG\r\n\x1a\n\0\0", "it is no text"),
    "cut off": (lambda: gzip.compress(PLAIN)[:900], "was cut off: fetch it again"),
    "damaged": (lambda: gzip.compress(PLAIN)[:400] + b"x" * 900, "with gzip and damaged"),
    "packed twice": (lambda: gzip.compress(gzip.compress(PLAIN)), "gzip twice: unpack it once"),
}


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
        (PLAIN + b'{"v":1' + b" " * 3000, f"large:{len(ROWS) + 1} is no line .* more than"),
        (gzip.compress(b" " * 1_000_000), "large:1 is no line of a log: it has more than"),
        (gzip.compress(PLAIN + b"\n" * 1_000_000), "unpacks to more than"),
    ):
        path.write_bytes(data)
        with pytest.raises(LogFormatError, match=said):
            check_path(path)
