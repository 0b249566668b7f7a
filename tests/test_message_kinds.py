"""The table of messages, and all who must agree with it."""

from paxos.events import messages as logged
from paxos.protocol import Accept, Ballot, Learn, Nack, Prepare, Promise, Status, kinds

BALLOT = Ballot(3, 2)


def test_the_catalogue_has_the_protocols_messages() -> None:
    """The checker and the scenarios may not import the protocol, and go by the catalogue."""
    assert tuple(kinds.KINDS) == logged.KINDS
    assert logged.ANSWERED_BY == kinds.ANSWERED_BY
    assert logged.REPLIES == kinds.REPLIES == {"promise", "accepted", "nack", "learned"}
    assert logged.FIELDS == kinds.FIELDS


def test_a_reply_answers_its_own_request_only() -> None:
    """A Nack answers both phases, a Learn answers a Status, and nothing answers a reply."""
    prepare, accept = Prepare(1, BALLOT), Accept(1, BALLOT, "pear")
    promise, nack = Promise(1, BALLOT, None), Nack(1, BALLOT, BALLOT)
    status, learn = Status(1), Learn(1, BALLOT, "pear", (1, 2))
    some = [prepare, accept, promise, nack, status, learn]
    pairs = {(asked, reply) for asked in some for reply in some if kinds.answers(reply, asked)}
    assert pairs == {(prepare, promise), (prepare, nack), (accept, nack), (status, learn)}
