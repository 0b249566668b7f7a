"""Tests of the decoding of users' files."""

import pytest

from orchestrator.cli.commands.check.history import check_history_file
from orchestrator.utils.errors import LabError
from paxos.checker import check_lines
from paxos.text import EncodingError, as_utf8, decode_text
from tests.support.core.log_formats import PLAIN

TEXT = "a: Ä\n\n李明 \N{RED APPLE}\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_text_is_the_same_in_every_form_and_wherever_a_block_ends(encoding, line_end):
    data = TEXT.replace("\n", line_end).encode(encoding)
    assert decode_text(data) == TEXT
    for end in range(4, len(data)):
        assert b"".join(as_utf8([data[:end], data[end:]])) == TEXT.encode()


@pytest.mark.parametrize(
    ("data", "encoding"),
    [("a\r\nÄ!".encode("cp1252"), "UTF-8"), ("a\rb".encode("utf-16")[:-1], "UTF-16")],
)
def test_error_has_the_line_and_the_encoding(data, encoding):
    with pytest.raises(EncodingError, match=encoding) as caught:
        decode_text(data)
    assert caught.value.line == 2


def test_invalid_utf8_in_a_log_is_passed_on_unchanged():
    assert b"".join(as_utf8([b'{"\xc4"}\n', b'{"\xc3'])) == b'{"\xc4"}\n{"\xc3'


def test_log_in_memory_may_be_in_utf16():
    assert check_lines(PLAIN.decode().encode("utf-16")) == check_lines(PLAIN)


def test_history_in_a_legacy_code_page_is_refused(tmp_path):
    """With its invalid bytes replaced, this read would seem to return the written value."""
    history = """\
        {:process 0, :type :invoke, :f :write, :value "é"}
        {:process 0, :type :ok, :f :write, :value "é"}
        {:process 0, :type :invoke, :f :read, :value nil}
        {:process 0, :type :ok, :f :read, :value "è"}"""
    path = tmp_path / "history.edn"
    path.write_text(history, "utf-8")
    assert check_history_file(path, [], as_json=True) == 1
    path.write_text(history, "cp1252")
    with pytest.raises(LabError, match=r"history\.edn:1: not valid UTF-8"):
        check_history_file(path, [], as_json=True)
