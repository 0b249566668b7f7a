"""Typical mistakes in the tutorial's store. Each class is a solution with one mistake.

The classes whose names start with `Leaderless` are built on stage 2 with a disk, and those that
start with `Leader` on stage 4.
"""

from tests.support.trial.store_project import stage_2_with_disk, stage_3, stage_4
from tests.support.trial.store_project.learner import NO_OP
from tests.support.trial.store_project.stage_3 import NO_BALLOT, OpenSlot


class Unchecked:
    """Does not assert that a slot has one chosen command, so only a client can see a mistake."""

    def learn(self, slot, command):
        super().learn(slot, self.learner.chosen.get(slot, command))


class Leaderless(Unchecked, stage_2_with_disk.Node):
    pass


class Leader(Unchecked, stage_4.Node):
    pass


def omit_records(io, kind):
    save = io.disk.save
    io.disk.save = lambda record, **options: record[0] == kind or save(record, **options)


class PromiseNotSaved:
    def __init__(self, io):
        omit_records(io, "promised")
        super().__init__(io)


class VoteNotSaved:
    def __init__(self, io):
        omit_records(io, "accepted")
        super().__init__(io)


class NeverSyncs:
    def __init__(self, io):
        save = io.disk.save
        io.disk.save = lambda record, **_: save(record, sync=False)
        super().__init__(io)


class RepliesBeforeSaving:
    """Saves and syncs a vote just after it has sent Accepted."""

    def __init__(self, io):
        self.unsaved, self.save = [], io.disk.save
        io.disk.save = self.save_votes_later
        super().__init__(io)

    def save_votes_later(self, record, **options):
        if record[0] == "accepted":
            self.unsaved.append(record)
            self.io.set_timer(self.save_votes, 1e-6)
        else:
            self.save(record, **options)

    def save_votes(self):
        while self.unsaved:
            self.save(self.unsaved.pop(0))


class AppliesOutOfOrder:
    """Applies each command when it learns of it, without waiting for earlier slots."""

    def learn(self, slot, command):
        learner, is_new = self.learner, slot not in self.learner.chosen
        learner.apply = lambda _: None
        super().learn(slot, command)
        del learner.apply
        if is_new:
            learner.apply(command)


class LeaderlessPromiseNotSaved(PromiseNotSaved, Leaderless):
    pass


class LeaderlessVoteNotSaved(VoteNotSaved, Leaderless):
    pass


class LeaderlessNeverSyncs(NeverSyncs, Leaderless):
    pass


class LeaderlessRepliesBeforeSaving(RepliesBeforeSaving, Leaderless):
    pass


class LeaderlessIgnoresReports(Leaderless):
    def pick_command(self):
        return self.waiting[0]


class LeaderlessTakesFirstReport(Leaderless):
    def pick_command(self):
        return next((x["command"] for x in self.promises.values() if x), self.waiting[0])


class LeaderlessTakesLastReport(Leaderless):
    def pick_command(self):
        return next((x["command"] for x in reversed(self.promises.values()) if x), self.waiting[0])


class LeaderlessAcceptIgnoresPromise(Leaderless):
    def on_accept(self, source, slot, ballot, command):
        self.accept(slot, ballot, command)
        self.io.send(source, "accepted", slot=slot, ballot=ballot)


class LeaderlessPrepareIgnoresPromise(Leaderless):
    def on_prepare(self, source, slot, ballot):
        self.promised.pop(slot, None)
        super().on_prepare(source, slot, ballot)


class LeaderlessCountsOldPromises(Leaderless):
    def on_promise(self, source, slot, accepted, **_):
        super().on_promise(source, slot, self.ballot, accepted)


class LeaderlessCountsOldVotes(Leaderless):
    def on_accepted(self, source, slot, **_):
        if self.command is not None:
            super().on_accepted(source, slot, self.ballot)


class LeaderlessSharesBallots(Leaderless):
    """Leaves the node's name out of its ballots."""

    def new_ballot(self):
        return [super().new_ballot()[0], ""]


class LeaderlessReadsLocally(Leaderless):
    def on_request(self, request):
        if request["body"]["type"] == "read":
            self.learner.apply(request)
        else:
            super().on_request(request)


class LeaderPromiseNotSaved(PromiseNotSaved, Leader):
    pass


class LeaderVoteNotSaved(VoteNotSaved, Leader):
    pass


class LeaderRepliesBeforeSaving(RepliesBeforeSaving, Leader):
    pass


class LeaderSavesOnlyFirstVote(Leader):
    """Takes a second Accept in a slot for a repeated one, which needs no second sync."""

    def accept(self, slot, ballot, command):
        base = stage_3.Node if slot in self.accepted else stage_4.Node
        base.accept(self, slot, ballot, command)


class LeaderAppliesOutOfOrder(AppliesOutOfOrder, Leader):
    pass


class LeaderIgnoresReports(Leader):
    def reported_commands(self):
        return {}


class LeaderTakesFirstReport(Leader):
    def reported_commands(self):
        reports = [proposal for accepted in self.promises.values() for proposal in accepted]
        return {proposal["slot"]: proposal["command"] for proposal in reversed(reports)}


class LeaderLeavesGaps(Leader):
    """Proposes nothing in a slot without a report, so no later command is ever applied."""

    def propose(self, command):
        if command == NO_OP and self.next_slot not in self.reported_commands():
            self.next_slot += 1
        else:
            super().propose(command)


class LeaderClosesGaps(Leader):
    """Proposes the reported commands one after the other, and so moves them to other slots."""

    def reported_commands(self):
        commands = super().reported_commands()
        return dict(enumerate((commands[slot] for slot in sorted(commands)), self.next_slot))


class LeaderAcceptIgnoresPromise(Leader):
    def on_accept(self, source, slot, ballot, command):
        self.follow(ballot)
        self.accept(slot, ballot, command)
        self.io.send(source, "accepted", slot=slot, ballot=ballot)


class LeaderPrepareIgnoresPromise(Leader):
    def on_prepare(self, source, ballot, first):
        if ballot < self.promised:
            self.promised = NO_BALLOT
        super().on_prepare(source, ballot, first)


class LeaderTakesLastReport(Leader):
    def reported_commands(self):
        reports = [proposal for accepted in self.promises.values() for proposal in accepted]
        return {proposal["slot"]: proposal["command"] for proposal in reports}


class LeaderCountsOldPromises(Leader):
    def on_promise(self, source, accepted, **_):
        if self.ballot:
            super().on_promise(source, self.ballot, accepted)


class LeaderCountsVotesTwice(Leader):
    """Counts Accepted messages instead of their senders."""

    def on_accepted(self, _source, slot, ballot):
        voters = self.open_slots.get(slot, OpenSlot(None)).voters
        super().on_accepted(len(voters), slot, ballot)


class LeaderLearnsStaleVotes(Leader):
    """Takes its own vote for chosen when a heartbeat says that the slot is decided."""

    def on_heartbeat(self, source, ballot, first_unknown):
        for slot in range(self.learner.first_unknown, first_unknown):
            if slot in self.accepted and slot not in self.learner.chosen:
                self.learn(slot, self.accepted[slot]["command"])
        super().on_heartbeat(source, ballot, first_unknown)


class LeaderReadsAlone(Leader):
    def on_forward(self, source, request):
        if self.is_leader and request["body"]["type"] == "read" and not self.open_slots:
            self.io.reply(request, self.learner.store.apply(request))
        else:
            super().on_forward(source, request)


MISTAKES = {node.__name__: node for base in (Leaderless, Leader) for node in base.__subclasses__()}
