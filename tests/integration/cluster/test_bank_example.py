"""``examples/bank.py``, with its three processes."""

import json
import re
import sys

from tests.support.library_scripts import printed


def test_balances_agree_after_the_leader_is_killed(root):
    output = printed(root, sys.executable, "examples/bank.py")
    first, *others = map(json.loads, re.findall(r"\{.*\}", output))
    assert others == [first, first]
    assert sum(first.values()) == 300
    assert re.search(r"(?s)Killed.* [1-9]\d* paid", output)
