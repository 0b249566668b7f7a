"""Builders of recorded network traffic for an acceptor or a proposer under test."""

from orchestrator.trial.capture.recording import Recording
from paxos.lab.world import ClientAnswer
from paxos.protocol import (
    Accept,
    Accepted,
    Ballot,
    Learn,
    Learned,
    Nack,
    Prepare,
    Promise,
    Proposal,
)


def acceptor(script):
    """``a1`` accepts, ``p2`` promises, ``p2:1`` reports 1 too, ``c1`` is cut, ``n1`` refuses."""
    recording = Recording("try-acceptor", "An acceptor alone", {"main": 1}, acceptors_only=True)
    for word in script.split():
        if word == "kill":
            recording.killed()
            recording.started()
            continue
        ballot, *reported = (Ballot(int(round_), 101) for round_ in word[1:].split(":"))
        reply = {
            "a": Accepted(1, ballot, "apple"),
            "p": Promise(1, ballot, Proposal(reported[0], "apple") if reported else None),
            "n": Nack(1, ballot, Ballot(9, 101)),
            "c": None,
        }[word[0]]
        request = Prepare(1, ballot) if word[0] == "p" else Accept(1, ballot, "apple")
        recording.witness.exchanged("g1", "n1", request, reply)
    return recording


def proposer(asked, *, tells=True):
    """n3 asks these in both phases, and takes its value for chosen, by n1 and itself."""
    recording = Recording("try-proposer", "A proposer alone", {"main": 1}, "n3")
    witness, ballot = recording.witness, Ballot(1, 3)
    wish = witness.wished("n3", 1, "apple", 100)
    for node in asked:
        witness.exchanged("n3", node, Prepare(1, ballot), Promise(1, ballot, None))
    for node in asked:
        witness.exchanged("n3", node, Accept(1, ballot, "apple"), Accepted(1, ballot, "apple"))
    if tells:
        witness.exchanged("n3", "n2", Learn(1, ballot, "apple", (1, 3)), Learned(1))
    witness.answered(wish, ClientAnswer("ok", "apple", yours=True))
    return recording
