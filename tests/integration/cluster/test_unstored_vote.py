"""The tutorial's broken acceptor, which does not store its vote, lets two values be chosen."""

import pytest

from tests.support.terminal import terminal_in

FORGETFUL = """
import paxos

class Forgetful(paxos.Acceptor):
    def on_accept(self, source, message):
        state, effects = super().on_accept(source, message)
        return state, [one for one in effects if not isinstance(one, paxos.Persist)]
"""


@pytest.mark.parametrize("world", ["sim --seed 1", "local"])
def test_restart_all_chooses_a_second_value(tmp_path, world):
    file = tmp_path / "mine.py"
    file.write_text(FORGETFUL)
    with terminal_in(tmp_path) as terminal:
        printed = terminal.done(f"scenario restart-all --classes {file} --world {world}", 1)
    assert "'pear' is ALSO chosen" in printed
