"""Hints for common mistakes on the command line."""

import pytest

from tests.support.transcripts import shell

__all__ = ["shell"]


@pytest.mark.parametrize(
    ("command", "hint"),
    [
        ("demo multi", "Did you mean '--protocol multi'?"),
        ("up 3", "Did you mean '--nodes 3'?"),
        ("web 8080", "Did you mean '--port 8080'?"),
        ("state n4", "Did you mean '--records n4'?"),
        ("state 12", "Did you mean '--instance 12' or '--last 12'?"),
        ("state apple", "extra argument (apple)\n"),
        ("try --kv python node.py --variant x", "put '--' before the command"),
        ("check", "no run has finished yet"),
        ("check logs/latest", "no run has finished yet"),
    ],
)
def test_usage_error_says_what_to_do(shell, command, hint):
    assert hint in shell.run(command, 2)
