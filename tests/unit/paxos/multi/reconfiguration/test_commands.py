"""The commands ``invite`` and ``retire``: their validation, and the store's own refusals."""

import json

import pytest

from node.multi.codec import Decoder, encode
from node.wire.errors import WireError
from paxos.multi_protocol import messages
from paxos.multi_protocol.commands import Command, Status, decode_batch, encode_batch
from paxos.multi_protocol.data import InvalidCommand
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT
from paxos.multi_protocol.records import has_change
from paxos.multi_protocol.store import Store
from paxos.protocol import Ballot, Proposal


def change(op, node, members, epoch=0):
    table = {f"n{member}": f"db{member}:9000" for member in members}
    return Command("s", 1, op, f"n{node}", json.dumps(table), expected=epoch)


def admit(node, epoch):
    return Command("s", 1, "admit", f"n{node}", "disk", expected=epoch)


INVITE = change("invite", 4, [1, 2, 3, 4])
RETIRE = change("retire", 3, [1, 2])


@pytest.mark.parametrize("command", [INVITE, RETIRE], ids=["invite", "retire"])
def test_change_is_read_back_and_recognised_in_a_batch(command):
    batch = encode_batch([command])
    assert list(decode_batch(batch)) == [command]
    assert has_change(batch)
    assert not has_change(encode_batch([Command("s", 1, "put", batch, batch)]))


@pytest.mark.parametrize(
    "command",
    [
        *(INVITE._replace(value=text) for text in (None, "", "{", "[]", '["n4"]', "4", "[" * 9000)),
        *(INVITE._replace(value=json.dumps({"n4": at})) for at in ("", None, 9000, ["db4", 9000])),
        *(change("invite", 4, [4, other]) for other in (0, 100, "04", "x", "", "1\n")),
        *(change("retire", node, [1, 2]) for node in (0, 100, "x")),
        *(INVITE._replace(expected=epoch) for epoch in (None, -1, "0")),
        change("invite", 4, [1, 2, 3]),
        change("retire", 3, [1, 2, 3]),
    ],
)
def test_malformed_change_is_rejected(command):
    with pytest.raises(InvalidCommand):
        decode_batch(encode_batch([command]))


@pytest.mark.parametrize("mark", ["(invited)", "(retired)"])
def test_admit_cannot_name_a_mark(mark):
    with pytest.raises(InvalidCommand):
        decode_batch(encode_batch([admit(1, 0)._replace(value=mark)]))


@pytest.mark.parametrize(
    "command",
    [
        pytest.param(change("invite", 5, [1, 4, 5], 2), id="earlier epoch"),
        pytest.param(change("invite", 5, [1, 4, 5], 4), id="later epoch"),
        pytest.param(change("invite", 4, [1, 4], 3), id="invited twice"),
        pytest.param(change("invite", 3, [1, 3, 4], 3), id="retired and invited"),
        pytest.param(change("retire", 3, [1, 4], 3), id="retired twice"),
        pytest.param(change("retire", 1, [4], 3), id="last voter"),
        pytest.param(admit(3, 3), id="retired and admitted"),
        pytest.param(admit(5, 3), id="admitted without an invitation"),
    ],
)
def test_store_refuses_a_change_and_stays_the_same(command):
    store = Store()
    for step in (RETIRE, change("retire", 2, [1], 1), change("invite", 4, [1, 4], 2)):
        assert store.run(step).status is Status.OK
    before = store.dump()
    assert store.run(command).status is Status.MISMATCH
    assert store.dump() == before
    assert store.run(admit(4, 3)).status is Status.OK


@pytest.mark.parametrize("command", [INVITE, RETIRE], ids=["invite", "retire"])
def test_grpc_node_refuses_each_message_with_a_change(command):
    def messages_with(command):
        batch = encode_batch([command])
        store = Store()
        store.run(command)
        return [
            messages.Forward(0, (command,)),
            messages.Accept(1, Ballot(2, 2), batch, 0),
            messages.Promise(1, Ballot(1, 1), ((1, Proposal(Ballot(2, 2), batch)),)),
            messages.Entries(1, (batch,)),
            messages.Snapshot(store.configuration.epoch * EPOCH_SLOT_COUNT, store.dump()),
        ]

    def decode(message):
        return Decoder(1, (1, 2, 3)).decode(2, encode(message), applied=0)

    for message in messages_with(admit(3, 0)):
        assert decode(message) == message
    for message in messages_with(command):
        with pytest.raises(WireError) as refused:
            decode(message)
        assert refused.value.rule in {"bad batch", "bad snapshot"}
