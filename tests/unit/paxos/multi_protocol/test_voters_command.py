"""The command ``voters``: the store, the membership, the two codecs and the disk version."""

import pytest

from node.multi import codec
from node.wire.errors import WireError
from paxos.multi.network.messages import MessageEncoder, decode_message
from paxos.multi_protocol import commands, messages
from paxos.multi_protocol.commands import Command, Status, decode_batch, encode_batch
from paxos.multi_protocol.configuration import Configuration
from paxos.multi_protocol.data import InvalidCommand
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.store import Store
from paxos.protocol import AcceptorRecord, Ballot, Proposal
from paxos.storage.format import FormatRecord
from paxos.storage.version_tags import AcceptorRecordV10, version_tag, versioned

BALLOT = Ballot(2, 2)
LOOK_ALIKE = Command("s", 1, "put", "voters", ',"op":"voters","voters":["n1"]')


def voters(names, epoch=0):
    return Command("s", 1, "voters", "", names, expected=epoch)


def store_after(*run):
    store = Store()
    for command in run:
        store.run(command)
    return store


def messages_with(command):
    batch = encode_batch([command])
    store = store_after(command)
    return [
        messages.Forward(0, (command,)),
        messages.Accept(1, BALLOT, batch, 0),
        messages.Promise(1, Ballot(1, 1), ((1, Proposal(BALLOT, batch)),)),
        messages.Entries(1, (batch,)),
        messages.Snapshot(max(1, store.configuration.epoch * EPOCH_SLOT_COUNT), store.dump()),
    ]


@pytest.mark.parametrize("names", [None, "", " ", "n2 n1", "n1 n1", "n1  n2", "n0", "n1,n2", "x"])
def test_malformed_list_is_rejected(names):
    with pytest.raises(InvalidCommand):
        decode_batch(encode_batch([voters(names)]))


def test_command_takes_effect_only_in_the_epoch_that_it_names():
    store = store_after(voters("n1 n2"), voters("n2 n3", 1))
    assert store.run(voters("n1 n2")).status is Status.MISMATCH
    loaded = Store.load(store.dump())
    assert (loaded.configuration.voters, loaded.configuration.epoch) == (["n2", "n3"], 2)
    assert "voters" not in Store().dump()


def test_spares_never_count_towards_a_quorum():
    membership = Configuration(voters=["n1", "n2", "n3"]).membership(range(1, 6))
    assert membership.is_quorum([1, 3])
    assert not membership.is_quorum([1, 4, 5])
    assert (membership.spares, membership.logged_voters) == ({4, 5}, (1, 2, 3))
    assert Configuration(voters=["n1", "n2"]).membership([1, 2]).logged_voters == ()


def test_grpc_node_takes_only_its_members_as_voters():
    def decode(message):
        return codec.Decoder(1, (1, 2, 3)).decode(2, codec.encode(message), applied=0)

    for message in messages_with(voters("n1 n3")):
        assert decode(message) == message
    for message in messages_with(voters("n1 n4")):
        with pytest.raises(WireError):
            decode(message)


def test_grpc_node_takes_every_command_except_the_librarys():
    assert commands._ARGUMENTS.keys() - commands.CHANGES == codec.OPS


def test_library_node_refuses_each_message_with_voters():
    def carry(message):
        sender, receiver = (
            FormatRecord(node_id=n, members=(1, 2, 3), cluster="paxos", identity="0" * 16)
            for n in (2, 1)
        )
        return decode_message(receiver, MessageEncoder(sender).encode(1, message)).message

    for message in messages_with(LOOK_ALIKE):
        assert carry(message) == message
    for message in messages_with(voters("n1 n3")):
        with pytest.raises(ValueError, match="voters"):
            carry(message)


@pytest.mark.parametrize(("command", "tag"), [(voters("n1 n3"), 10), (LOOK_ALIKE, None)])
def test_vote_and_checkpoint_with_voters_have_version_10(command, tag):
    vote = Proposal(BALLOT, encode_batch([command]))
    record = versioned(AcceptorRecord(1, BALLOT, vote))
    assert isinstance(record, AcceptorRecordV10) == (tag == 10)
    assert version_tag(Checkpoint(0, "", 0, BALLOT, ((1, vote),))) == tag
    assert version_tag(Checkpoint(1, store_after(command).dump(), 0, BALLOT, ())) == tag
