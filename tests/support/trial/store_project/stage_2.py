"""Stage 2: single-decree Paxos for each slot. Every node proposes its own clients' requests."""

from collections import deque

from tests.support.trial.store_project.learner import Learner

NO_BALLOT = [0, ""]
RETRY_S = (0.05, 0.1)


class Node:
    def __init__(self, io):
        self.io = io
        self.majority = len(io.names) // 2 + 1
        self.learner = Learner(io)
        # The acceptor's state, by slot.
        self.promised = {}
        self.accepted = {}
        # The proposer's state. It works on one slot, with one ballot.
        self.waiting = deque()
        self.round = 0
        self.slot = None
        self.ballot = None
        self.promises = {}
        self.command = None
        self.voters = set()

    # Proposer

    def on_request(self, request):
        self.waiting.append(request)
        if len(self.waiting) == 1:
            self.start_attempt()

    def start_attempt(self):
        if not self.waiting:
            self.slot = None
            return
        self.slot = self.learner.first_unknown
        self.ballot = self.new_ballot()
        self.promises = {}
        self.command = None
        self.voters = set()
        self.io.broadcast("prepare", slot=self.slot, ballot=self.ballot)
        self.io.set_timer(self.start_attempt, *RETRY_S)

    def new_ballot(self):
        self.round += 1
        return [self.round, self.io.name]

    def on_promise(self, source, slot, ballot, accepted):
        if (slot, ballot) != (self.slot, self.ballot) or self.command is not None:
            return
        self.promises[source] = accepted
        if len(self.promises) == self.majority:
            self.command = self.pick_command()
            self.io.broadcast("accept", slot=slot, ballot=ballot, command=self.command)

    def pick_command(self):
        reports = [proposal for proposal in self.promises.values() if proposal]
        if not reports:
            return self.waiting[0]
        return max(reports, key=lambda proposal: proposal["ballot"])["command"]

    def on_accepted(self, source, slot, ballot):
        if (slot, ballot) != (self.slot, self.ballot):
            return
        self.voters.add(source)
        if len(self.voters) == self.majority:
            self.io.broadcast("learn", entries=[[slot, self.command]])

    # Acceptor

    def on_prepare(self, source, slot, ballot):
        self.round = max(self.round, ballot[0])
        if slot < self.learner.first_unknown:
            self.learner.help_catch_up(source, slot)
        elif ballot >= self.promised.get(slot, NO_BALLOT):
            self.promise(slot, ballot)
            accepted = self.accepted.get(slot)
            self.io.send(source, "promise", slot=slot, ballot=ballot, accepted=accepted)

    def on_accept(self, source, slot, ballot, command):
        if ballot >= self.promised.get(slot, NO_BALLOT):
            self.promise(slot, ballot)
            self.accept(slot, ballot, command)
            self.io.send(source, "accepted", slot=slot, ballot=ballot)

    def promise(self, slot, ballot):
        self.promised[slot] = ballot

    def accept(self, slot, ballot, command):
        self.accepted[slot] = {"ballot": ballot, "command": command}

    # Learner

    def on_learn(self, _source, entries):
        for slot, command in entries:
            self.learn(slot, command)
        # A request moves to a later slot only now, so it cannot be chosen in two slots.
        if self.slot in self.learner.chosen:
            if self.learner.chosen[self.slot] == self.waiting[0]:
                self.waiting.popleft()
            self.start_attempt()

    def learn(self, slot, command):
        self.learner.learn(slot, command)
