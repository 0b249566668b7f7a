"""Every field of every message survives every codec, in both protocols.

The cases come from the message classes and their type hints, so a new field or message is tested
without a change here. A Multi-Paxos log is no codec: it only summarises the messages.
"""

import itertools
import json
from dataclasses import fields, is_dataclass
from types import NoneType, UnionType
from typing import get_args, get_origin, get_type_hints

import pytest

from node.log import EventId
from node.multi import codec as multi_codec
from node.single import manual_codec
from node.single.codec import Codec
from node.wire import paxos_pb2
from orchestrator.trial.capture import codec as trial_codec
from paxos import recorder
from paxos.conformance import inputs
from paxos.multi.network.messages import MessageEncoder, decode_message
from paxos.multi_protocol import commands
from paxos.multi_protocol import messages as multi
from paxos.multi_protocol.store import Store
from paxos.protocol import kinds
from paxos.protocol import messages as single
from paxos.storage.format import FormatRecord

RECIPE = 'Follow the recipe "A message field" in docs/internals/extending.md.'
MEMBERS = (1, 2, 3)
PROPOSER, ACCEPTOR = 2, 1
EVENT_ID = EventId("n2", 1, 1)
VALID_VALUES = {"Ballot.node_id": PROPOSER, "Command.op": "put", "Snapshot.store": Store().dump()}
"""Values for the fields for which a decoder rejects an arbitrary value of the right type."""


def field_names(kind):
    """Return the fields of a dataclass or of a named tuple, and none for any other class."""
    if is_dataclass(kind):
        return [field.name for field in fields(kind)]
    return getattr(kind, "_fields", ())


class Sampler:
    """Builds a message in which no field is ``None`` or empty, and the numbers increase.

    The variants 0 and 1 differ in every number, flag and text, so a field cannot have its default
    in both. They also take different members of a union.
    """

    def __init__(self, variant):
        self.variant = variant
        self.numbers = itertools.count(10 + variant)
        self.flags = itertools.cycle([variant == 0, variant == 1])

    def sample(self, hint, field=""):
        arguments = get_args(hint)
        if field in VALID_VALUES:
            return VALID_VALUES[field]
        if names := field_names(hint):
            hints = get_type_hints(hint)
            return hint(**{n: self.sample(hints[n], f"{hint.__name__}.{n}") for n in names})
        if isinstance(hint, UnionType):
            members = [member for member in arguments if member is not NoneType]
            return self.sample(members[self.variant % len(members)], field)
        if arguments == (int, ...):
            # These are node IDs: a quorum, and also a path that starts at the sender.
            return PROPOSER, 3
        if get_origin(hint) is tuple:
            parts = [arguments[0]] * 2 if arguments[-1] is ... else arguments
            return tuple(self.sample(part, field) for part in parts)
        return self.scalar(hint, field)

    def scalar(self, hint, field):
        if hint is bool:
            return next(self.flags)
        number = next(self.numbers)
        if hint is int:
            return number
        if hint is bytes:
            return b"\xff%d" % number
        if hint is str:
            # A Multi-Paxos value must be a batch, and a batch will do for any other text.
            return commands.encode_batch([commands.Command("s", number, "get", "pêche")])
        return pytest.fail(f"Sampler cannot build a {hint} for {field}: add that type to it.")


def lost_fields(sent, received, path):
    """Yield a description of each field that differs, at any depth."""
    is_same_type = type(sent) is type(received)
    if is_same_type and (names := field_names(type(sent))):
        for name in names:
            yield from lost_fields(getattr(sent, name), getattr(received, name), f"{path}.{name}")
    elif is_same_type and isinstance(sent, tuple) and len(sent) == len(received):
        for index, pair in enumerate(zip(sent, received, strict=True)):
            yield from lost_fields(*pair, f"{path}[{index}]")
    elif not is_same_type or sent != received:
        yield f"{path} (sent {sent!r}, received {received!r})"


# Each codec below takes a message and yields its decoded copies, one for each way that it travels.


def reparsed(protobuf):
    return type(protobuf).FromString(protobuf.SerializeToString())


def requests_answered_by(reply):
    """Yield each kind of request that has this reply, with the reply's instance and ballot."""
    for kind, replies in kinds.ANSWERED_BY.items():
        if kinds.message_kind(reply) in replies:
            request = Sampler(0).sample(kinds.KINDS[kind])
            values = {n: getattr(reply, n, getattr(request, n)) for n in field_names(type(request))}
            yield kind, type(request)(**values)


def single_grpc(message):
    proposer, acceptor = Codec(PROPOSER, MEMBERS), Codec(ACCEPTOR, MEMBERS)
    if isinstance(message, single.Status):
        question = acceptor.question(reparsed(proposer.request(message, EVENT_ID)))
        names = [name for name in field_names(single.Status) if hasattr(question, name)]
        yield single.Status(**{name: getattr(question, name) for name in names})
    elif kinds.message_kind(message) in kinds.ANSWERED_BY:
        yield acceptor.asked(reparsed(proposer.request(message, EVENT_ID))).message
    for kind, request in requests_answered_by(message):
        if kind == "status":
            reply = paxos_pb2.StatusReply(instances=[acceptor.learned_status(message, EVENT_ID)])
        else:
            reply = getattr(acceptor, f"{kind}_reply")(message, EVENT_ID)
        (answer,) = proposer.answers(request, ACCEPTOR, reparsed(reply))
        yield answer.message


def single_trial(message):
    if kinds.message_kind(message) in kinds.ANSWERED_BY:
        yield trial_codec.request_of(reparsed(Codec(PROPOSER, MEMBERS).request(message, EVENT_ID)))
    for kind, request in requests_answered_by(message):
        if kind == "status":
            status = reparsed(Codec.learned_status(message, EVENT_ID))
            yield trial_codec.learn_of(status.instance, status.learned)
        else:
            yield trial_codec.reply_of(request, reparsed(trial_codec.wire_reply(request, message)))


def single_manual(message):
    yield manual_codec.message_in(reparsed(manual_codec.message_out(message)))


def single_log(message):
    event = {"event": f"{kinds.message_kind(message)}_sent", "instance": message.instance}
    yield inputs.message_of(json.loads(json.dumps(event | recorder.message_fields(message))))


def multi_grpc(message):
    data = multi_codec.encode(message)
    header = json.loads(data.partition(b"\n")[0])
    # The decoder would reject this too, but without naming the missing field.
    if missing := multi_codec._FIELDS[header["kind"]] - header.keys():
        raise LookupError(f"encode omits the field {', '.join(sorted(missing))}")
    # The sender is also the receiver, so that one ballot is valid in requests and in replies.
    yield multi_codec.Decoder(PROPOSER, MEMBERS).decode(PROPOSER, data, applied=0)


def multi_library(message):
    data = MessageEncoder(FormatRecord("c", PROPOSER, MEMBERS)).encode(ACCEPTOR, message)
    yield decode_message(FormatRecord("c", ACCEPTOR, MEMBERS), data).message


CODECS = {
    single: {
        "node/single/codec.py": single_grpc,
        "node/single/manual_codec.py": single_manual,
        "orchestrator/trial/capture/codec.py": single_trial,
        "paxos/recorder.py with paxos/conformance/inputs.py": single_log,
    },
    multi: {"node/multi/codec.py": multi_grpc, "paxos/multi/network/messages.py": multi_library},
}


def message_classes(module):
    """Return the dataclasses that a module defines, even those that its ``Message`` lacks."""
    classes = filter(is_dataclass, vars(module).values())
    return [kind for kind in classes if kind.__module__ == module.__name__]


CASES = [
    pytest.param(kind, files, codec, id=f"{codec.__name__}-{kind.__name__}")
    for module, codecs in CODECS.items()
    for kind in message_classes(module)
    for files, codec in codecs.items()
    # A trial never turns a Status request into a message.
    if (kind, codec) != (single.Status, single_trial)
]


@pytest.fixture
def _any_command(monkeypatch):
    """Let a command have all arguments at once, which no valid command does."""
    monkeypatch.setattr(commands, "validate", lambda _command: None)
    yield
    commands.decode_batch.cache_clear()


@pytest.mark.usefixtures("_any_command")
@pytest.mark.parametrize(("kind", "files", "codec"), CASES)
def test_every_field_survives(kind, files, codec):
    name = kind.__name__
    for variant in (0, 1):
        message = Sampler(variant).sample(kind)
        try:
            copies = list(codec(message))
        except Exception as error:
            pytest.fail(f"The codec in {files} cannot carry {name}: {error!r}. {RECIPE}")
        assert copies, f"{name} is neither a request nor a reply in ANSWERED_BY. {RECIPE}"
        lost = [field for copy in copies for field in lost_fields(message, copy, name)]
        assert not lost, f"The codec in {files} loses {', '.join(lost)}. {RECIPE}"
