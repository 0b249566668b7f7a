"""``import paxos``, as a script of one's own does; ``test_installation.py`` runs those of the docs."""

import re
import sys

import pytest

import paxos
from tests.released.write_interface import read_record
from tests.support.library_scripts import DOCUMENT, SCRIPTS, printed


def killed(seed=1):
    """A world in which n2 was killed in the midst of a decision."""
    world = paxos.World(seed, 3)
    world.propose(0, 1, "äpple\u2028")
    world.kill(3 + seed % 9, 2)
    world.run(100)
    return world


def test_the_public_names_are_those_that_the_page_shows():
    """Each is there, and is held to its release under the name of its package."""
    released = {name.rpartition(".")[2] for name in read_record()["python"]}
    for name in paxos.__all__:
        assert getattr(paxos, name).__name__ == name
        assert re.search(rf"(`|paxos\.){name}\b", DOCUMENT), name
    assert set(paxos.__all__) <= released & set(dir(paxos))
    assert not hasattr(paxos, "Tally")
    assert len(SCRIPTS[0][1].splitlines()) <= 15


def test_who_imports_a_part_loads_no_other(root):
    """A node shares no code with its judge, also not by way of the package."""
    loaded = printed(root, sys.executable, "-c", "import sys, paxos.protocol; print(*sys.modules)")
    assert "paxos.protocol" in loaded
    assert not re.search(r"paxos\.(checker|simulator)", loaded)


@pytest.mark.parametrize("seed", range(9))
def test_a_world_is_judged_with_the_disks_of_those_that_are_down(seed):
    """Its lines alone leave a doubt, which is not ok; and to ask changes no later line."""
    asked, unasked = killed(seed), killed(seed)
    assert not paxos.check_lines(asked.lines).ok
    assert asked.verdict().ok
    for world in (asked, unasked):
        world.start(200, 2)
        world.kill(300, 3)
        world.run()
    assert asked.log() == unasked.log()
    assert asked.verdict().ok


def test_a_world_without_a_log_says_why_it_has_no_verdict():
    """Not `unknown`, which would send its user looking for lost lines."""
    with pytest.raises(ValueError, match="keeps_log"):
        paxos.World(1, keeps_log=False).verdict()


@pytest.mark.parametrize(
    "form",
    [
        bytes,
        bytes.decode,
        bytes.splitlines,
        lambda log: "\ufeff" + log.decode().replace("\n", "\r\n\n"),
    ],
)
def test_lines_are_judged_as_text_too(form):
    """A whole log or line by line, with the same verdict."""
    world = killed()
    assert (
        paxos.check_lines(form(world.log())).as_json() == paxos.check_lines(world.lines).as_json()
    )


def test_a_text_that_is_no_log_is_refused_with_its_line():
    """A path is the likely mistake."""
    with pytest.raises(paxos.LogFormatError, match=r"line 1 of the input.*check_path"):
        paxos.check_lines("logs/latest")
    with pytest.raises(paxos.LogFormatError, match="line 3 of the input"):
        paxos.check_lines(killed().log().splitlines()[0] + b"\n\n{")


@pytest.mark.parametrize("wrong", ["n1", 4, [1, 2]])
def test_a_wrong_node_is_refused_where_it_is_named(wrong):
    """And no part of its command is done."""
    world = paxos.World(1, 3)
    with pytest.raises(KeyError, match="a number from 1 to 3"):
        world.kill(0, 2, wrong)
    world.run()
    assert len(world.running()) == 3


def test_a_time_may_be_a_fraction_and_a_value_must_be_a_text():
    """Either would else fail far from the line that has it."""
    world = paxos.World(1, 3)
    with pytest.raises(TypeError, match="must be a string"):
        world.propose(0, 1, 5)
    world.propose(0.5, 1, "apple")
    world.run()
    assert world.verdict().ok
