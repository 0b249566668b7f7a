"""Nodes that cannot understand each other refuse the first message."""

from dataclasses import fields

import pytest

from node.multi import codec
from paxos import multi
from paxos.multi_protocol import commands
from paxos.multi_protocol.kv import transactions
from paxos.multi_protocol.messages import KINDS, MESSAGE_VERSION

VOCABULARIES = {
    2: {
        "prepare": "slot ballot",
        "promise": "slot ballot accepted last",
        "accept": "slot ballot value chosen",
        "accepted": "slot ballot",
        "nack": "slot ballot promised",
        "commit": "slot ballot",
        "have": "slot lacks",
        "entries": "slot values more",
        "snapshot": "slot store",
        "forward": "slot commands relayed",
        "ping": "slot offset",
        "pong": "slot offset",
        "gRPC fields": "accepted ballot chosen lacks last more offset promised relayed",
        "command": "session number op key value compare expected end txn lease ttl_s",
        "ops": "put delete cas get range admit txn query grant renew revoke expire leases",
        "comparison": "key field relation expected",
        "compared": "value created modified version lease = != < >",
        "operation": "op key value end lease revision ignore_value ignore_lease",
    },
}
"""The message fields of each version. Never change a row: add one, with a new version."""
# A machine's log and snapshot can also hold the admission of a disk.
VOCABULARIES[3] = VOCABULARIES[2] | {
    "ping": "slot offset offered_bytes",
    "pong": "slot offset source",
    "gRPC fields": "accepted ballot chosen lacks last more offered_bytes offset promised relayed source",
}
VOCABULARIES[4] = VOCABULARIES[3] | {
    "forward": "slot commands hop_count",
    "prevote": "slot hop_count",
    "route": "slot ballot path is_cut_off votes",
    "gRPC fields": "accepted ballot chosen hop_count is_cut_off lacks last more offered_bytes "
    "offset path promised relayed source votes",
}
# Only library nodes of 1.1.0 used version 5, and only for a change of members and after it.
VOCABULARIES[5] = VOCABULARIES[4] | {"ops": f"{VOCABULARIES[4]['ops']} invite retire"}
# Releases 1.0.0 and 1.1.0 accept version 4, and 1.1.0 also version 5.
VOCABULARIES[6] = VOCABULARIES[5] | {"ops": f"{VOCABULARIES[5]['ops']} voters"}
# The messages are the same, but a leader of 2.0.0 can propose beyond the end of its epoch.
VOCABULARIES[7] = VOCABULARIES[6]

FIRST_MESSAGES = {
    1: b'0d8adc6c[1,"5296451d9379a821",2,1,{"type":"Have","slot":0,"lacks":true}]',
    3: b'acec09d4[3,"5296451d9379a821",2,1,{"type":"Have","slot":0,"lacks":true}]',
    4: b'c4851b81[4,"5296451d9379a821",2,1,{"type":"Have","slot":0,"lacks":true}]',
    5: b'9436715d[5,"5296451d9379a821",2,1,{"type":"Have","slot":0,"lacks":true}]',
}


def test_messages_change_only_with_their_version():
    words = {name: [field.name for field in fields(kind)] for kind, name in KINDS.items()} | {
        "gRPC fields": sorted(set().union(*codec._FIELDS.values())),
        "command": commands.Command._fields,
        "ops": commands._ARGUMENTS,
        "comparison": transactions.Comparison._fields,
        "compared": [*transactions.FIELDS, *transactions.RELATIONS],
        "operation": transactions.Operation._fields,
    }
    vocabulary = {name: " ".join(parts) for name, parts in words.items()}
    assert vocabulary == VOCABULARIES[MESSAGE_VERSION], "raise the version, and add a row"


@pytest.mark.parametrize("version", FIRST_MESSAGES, ids=["0.6.0", "0.9.0", "1.1.0", "changed"])
def test_replica_refuses_the_first_message_of_an_earlier_release_and_names_the_remedy(version):
    replica = multi.Replica(1, 2, [], cluster="paxos")
    replica.synced(replica.to_sync())
    with pytest.raises(
        ValueError, match=rf"version {version} instead of .* start them with the same release"
    ):
        replica.receive(0, FIRST_MESSAGES[version])
    assert replica.synced(replica.to_sync()).messages == ()
