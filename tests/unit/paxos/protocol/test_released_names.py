"""The field ``wishes`` and the keyword ``wish`` keep their names, which saved exercises use."""

import abc
import copy
import dataclasses

import pytest

from node import custom_roles
from node.runtime.bad_class import BadClass
from paxos.protocol import Config, PendingRequest, Proposer, ProposeRequested, Settings
from paxos.protocol.non_voting import Relay

CONFIG = Config(1, 1, (1, 2, 3), Settings())
APPLE, PEAR = (PendingRequest(1, "apple"),), (PendingRequest(2, "pear"),)


class Plain(Proposer):
    __slots__ = ()


@dataclasses.dataclass(frozen=True)
class WithField(Proposer):
    count: int = 0


@dataclasses.dataclass(frozen=True, slots=True)
class WithSlots(Proposer):
    count: int = 0


class WithAbstractBase(Proposer, abc.ABC):
    pass


every_class = pytest.mark.parametrize(
    "kind", [Proposer, Relay, Plain, WithField, WithSlots, WithAbstractBase]
)


@every_class
def test_field_keeps_its_name_and_is_read_as_pending(kind):
    proposer = kind(CONFIG, wishes=APPLE)
    assert proposer == copy.deepcopy(proposer)
    assert "wishes" in dataclasses.asdict(proposer)
    assert proposer.wishes == proposer.pending == APPLE


@every_class
@pytest.mark.parametrize(
    "replace", [dataclasses.replace, copy.replace], ids=["dataclasses", "copy"]
)
def test_replace_changes_pending(kind, replace):
    proposer = kind(CONFIG, wishes=APPLE)
    assert replace(proposer, wishes=PEAR).pending == PEAR
    assert replace(proposer, wishes=()).pending == ()
    assert replace(proposer, attempt=1).wishes == APPLE


@every_class
def test_on_propose_takes_the_keyword_wish(kind):
    after, _ = kind(CONFIG).on_propose(wish=ProposeRequested(1, 1, "apple", 1000))
    assert after.wishes == APPLE


def test_class_pattern_matches_wishes():
    match Proposer(CONFIG, wishes=APPLE):
        case Proposer(wishes=(PendingRequest(value=value),)):
            assert value == "apple"
        case _:
            pytest.fail("the pattern did not match")


def test_proposer_that_overrides_nothing_is_still_rejected(tmp_path):
    path = tmp_path / "roles.py"
    path.write_text("from paxos import Proposer\nclass Mine(Proposer): pass\n", encoding="utf-8")
    with pytest.raises(BadClass, match="overrides nothing"):
        custom_roles.load(path)
