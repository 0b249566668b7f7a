"""Bytes that are not UTF-8 are an error only in code, and the error names their place there."""

import pytest

from paxos.text import EncodingError
from paxos.user_classes.source import decoded

HARMLESS = '# José\ndef f():\n    """Größe.\n    """\n'


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_error_names_the_string_and_not_an_earlier_comment(line_end):
    text = f"{HARMLESS}    return '# ñ'  # é\n".replace("\n", line_end)
    with pytest.raises(EncodingError, match="0xF1 in column 15") as caught:
        decoded(text.encode("cp1252"))
    assert caught.value.line == 5


def test_comments_and_docstrings_may_be_in_another_encoding():
    code = "    return '\N{REPLACEMENT CHARACTER}'\n"
    assert decoded(HARMLESS.encode("cp1252") + code.encode()).endswith(code)
