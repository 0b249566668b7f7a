"""Builders of recorded network traffic for an acceptor or a proposer under test."""

from orchestrator.trial.capture.recording import TrafficCapture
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
from paxos.runner.outcomes import ClientAnswer


def acceptor(script):
    """Record an acceptor's traffic from a script.

    ``a1`` accepts ballot 1, ``p2`` promises ballot 2, and ``p2:1`` also reports ballot 1.
    ``c1`` is an Accept without a reply, ``n1`` one with a Nack, and ``kill`` a restart.
    """
    recording = TrafficCapture(
        "try-acceptor", "An acceptor alone", {"main": 1}, acceptors_only=True
    )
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
        recording.recorder.exchanged("g1", "n1", request, reply)
    return recording


def proposer(asked, *, sends_learn=True):
    """Record n3 running both phases with ``asked``, then claiming that n1 and n3 accepted."""
    recording = TrafficCapture("try-proposer", "A proposer alone", {"main": 1}, "n3")
    recorder, ballot = recording.recorder, Ballot(1, 3)
    request_event = recorder.requested("n3", 1, "apple", 100)
    for node in asked:
        recorder.exchanged("n3", node, Prepare(1, ballot), Promise(1, ballot, None))
    for node in asked:
        recorder.exchanged("n3", node, Accept(1, ballot, "apple"), Accepted(1, ballot, "apple"))
    if sends_learn:
        recorder.exchanged("n3", "n2", Learn(1, ballot, "apple", (1, 3)), Learned(1))
    recorder.answered(request_event, ClientAnswer("ok", "apple", yours=True))
    return recording
