"""Stage 3: Multi-Paxos. A leader runs phase 1 once, and then only phase 2 for each command."""

from dataclasses import dataclass, field

from examples.skeletons.store.store import UNAVAILABLE
from tests.support.trial.store_project.learner import NO_OP, Learner

NO_BALLOT = [0, ""]
HEARTBEAT_S = 0.05
ELECTION_TIMEOUT_S = (0.3, 0.6)
RESEND_COUNT = 20


@dataclass
class OpenSlot:
    """A slot in which the leader has proposed a command that no majority has accepted yet."""

    command: object
    voters: set = field(default_factory=set)
    is_overdue: bool = False


class Node:
    def __init__(self, io):
        self.io = io
        self.majority = len(io.names) // 2 + 1
        self.learner = Learner(io)
        # The acceptor's state. One promise covers all slots.
        self.promised = NO_BALLOT
        self.accepted = {}
        # The proposer's state. A follower has no ballot.
        self.ballot = None
        self.is_leader = False
        self.promises = {}
        self.next_slot = 0
        self.open_slots = {}
        self.reset_election_timer()

    # Clients

    def on_request(self, request):
        if self.promised == NO_BALLOT:
            self.io.reply(request, UNAVAILABLE)
        else:
            self.io.send(self.promised[1], "forward", request=request)

    def on_forward(self, _source, request):
        if self.is_leader:
            self.propose(request)
        else:
            self.io.reply(request, UNAVAILABLE)

    # Candidate

    def reset_election_timer(self):
        self.io.set_timer(self.start_election, *ELECTION_TIMEOUT_S)

    def start_election(self):
        ballot = [self.promised[0] + 1, self.io.name]
        # With its own promise, the node can never pick this ballot again.
        self.follow(ballot)
        self.ballot = ballot
        self.promises = {}
        self.next_slot = self.learner.first_unknown
        self.io.broadcast("prepare", ballot=ballot, first=self.next_slot)

    def on_promise(self, source, ballot, accepted):
        if ballot != self.ballot or self.is_leader:
            return
        self.promises[source] = accepted
        if len(self.promises) == self.majority:
            self.take_over()

    def take_over(self):
        self.is_leader = True
        commands = self.reported_commands()
        for slot in range(self.next_slot, max(commands, default=-1) + 1):
            self.propose(commands.get(slot, NO_OP))
        self.send_heartbeat()

    def reported_commands(self):
        """Return, by slot, the command that was reported with the highest ballot."""
        reports = [proposal for accepted in self.promises.values() for proposal in accepted]
        reports.sort(key=lambda proposal: proposal["ballot"])
        return {proposal["slot"]: proposal["command"] for proposal in reports}

    # Leader

    def propose(self, command):
        self.open_slots[self.next_slot] = OpenSlot(command)
        self.io.broadcast("accept", slot=self.next_slot, ballot=self.ballot, command=command)
        self.next_slot += 1

    def on_accepted(self, source, slot, ballot):
        if ballot != self.ballot or slot not in self.open_slots:
            return
        voters = self.open_slots[slot].voters
        voters.add(source)
        if len(voters) == self.majority:
            self.io.broadcast("learn", entries=[[slot, self.open_slots.pop(slot).command]])

    def send_heartbeat(self):
        if not self.is_leader:
            return
        self.io.broadcast("heartbeat", ballot=self.ballot, first_unknown=self.learner.first_unknown)
        for slot in sorted(self.open_slots)[:RESEND_COUNT]:
            proposal = self.open_slots[slot]
            if proposal.is_overdue:
                self.io.broadcast("accept", slot=slot, ballot=self.ballot, command=proposal.command)
            proposal.is_overdue = True
        self.io.set_timer(self.send_heartbeat, HEARTBEAT_S)

    # Acceptor

    def follow(self, ballot):
        """Act on a ballot that is not below the promise."""
        if ballot > self.promised:
            self.promise(ballot)
            self.ballot = None
            self.is_leader = False
            self.open_slots = {}
        self.reset_election_timer()

    def on_prepare(self, source, ballot, first):
        if ballot >= self.promised:
            self.follow(ballot)
            accepted = [proposal for slot, proposal in self.accepted.items() if slot >= first]
            self.io.send(source, "promise", ballot=ballot, accepted=accepted)

    def on_accept(self, source, slot, ballot, command):
        if ballot >= self.promised:
            self.follow(ballot)
            self.accept(slot, ballot, command)
            self.io.send(source, "accepted", slot=slot, ballot=ballot)

    def on_heartbeat(self, source, ballot, first_unknown):
        if ballot >= self.promised:
            self.follow(ballot)
            if self.learner.first_unknown < first_unknown:
                self.io.send(source, "catch_up", first=self.learner.first_unknown)

    def promise(self, ballot):
        self.promised = ballot

    def accept(self, slot, ballot, command):
        self.accepted[slot] = {"slot": slot, "ballot": ballot, "command": command}

    # Learner

    def on_catch_up(self, source, first):
        self.learner.help_catch_up(source, first)

    def on_learn(self, _source, entries):
        for slot, command in entries:
            self.learn(slot, command)

    def learn(self, slot, command):
        self.learner.learn(slot, command)
