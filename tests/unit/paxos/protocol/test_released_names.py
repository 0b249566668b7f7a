"""``Wish`` and ``wishes``, the released names of ``PendingRequest`` and ``pending``, still work."""

import abc
import copy
import dataclasses
import pickle

import pytest

from node import custom_roles
from paxos.protocol import (
    Config,
    PendingRequest,
    Proposer,
    ProposeRequested,
    Settings,
    Wish,
    copying,
)
from paxos.protocol.voteless import Relay

CONFIG = Config(1, 1, (1, 2, 3), Settings())
APPLE, PEAR = (Wish(1, "apple"),), (Wish(2, "pear"),)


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


def test_wish_is_pending_request():
    assert Wish is PendingRequest


@every_class
def test_field_keeps_its_name_and_is_read_as_pending(kind):
    proposer = kind(CONFIG, wishes=APPLE)
    assert proposer == copy.deepcopy(proposer)
    assert "wishes" in dataclasses.asdict(proposer)
    assert proposer.wishes == proposer.pending == APPLE


@every_class
@pytest.mark.parametrize("replace", [dataclasses.replace, copying.replace])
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
        case Proposer(wishes=(Wish(value=value),)):
            assert value == "apple"
        case _:
            pytest.fail("the pattern did not match")


def test_proposer_that_overrides_nothing_is_still_rejected(tmp_path):
    path = tmp_path / "roles.py"
    path.write_text("from paxos import Proposer\nclass Mine(Proposer): pass\n", encoding="utf-8")
    with pytest.raises(custom_roles.BadClass, match="overrides nothing"):
        custom_roles.load(path)


def test_pickle_of_release_0_3_0_loads():
    assert pickle.loads(PICKLED) == Proposer(CONFIG, wishes=APPLE)  # noqa: S301 - our own bytes


# What 0.3.0 wrote for pickle.dumps(Proposer(CONFIG, wishes=APPLE), 2).
PICKLED = (
    b"\x80\x02cpaxos.protocol.proposer\nProposer\nq\x00)\x81"
    b"q\x01]q\x02(cpaxos.protocol.config\nConfig\nq\x03)\x81"
    b"q\x04]q\x05(K\x01K\x01K\x01K\x02K\x03\x87q\x06cpaxos.protocol.confi"
    b"g\nSettings\nq\x07)\x81q\x08]q\t(cpaxos.protocol.bal"
    b"lot\nNumberScheme\nq\nX\x06\x00\x00\x00roundsq\x0b\x85q\x0cRq\rM\x90"
    b"\x01\x88K2M\xd0\x07K2M\xf4\x01M\xb8\x0b\x88ebebcpaxos.protocol.prop"
    b"oser\nPhase\nq\x0eX\x04\x00\x00\x00idleq\x0f\x85q\x10Rq\x11cpaxos.pro"
    b"tocol.ballot\nBallot\nq\x12)\x81q\x13]q\x14(K\x00K\x00ebJ\xff\xff\xff"
    b"\xffh\x13K\x00))cpaxos.protocol.proposer\nWish\nq\x15)"
    b"\x81q\x16]q\x17(K\x01X\x05\x00\x00\x00appleq\x18\x89\x89eb\x85q\x19NNeb."
)
