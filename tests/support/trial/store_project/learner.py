"""The learner of stages 2 to 4: it applies the chosen commands in the order of their slots."""

from examples.skeletons.store.store import Store

NO_OP = "no-op"
CATCH_UP_COUNT = 100


class Learner:
    def __init__(self, io):
        self.io = io
        self.store = Store()
        self.chosen = {}
        self.first_unknown = 0
        self.answers_clients = True

    def learn(self, slot, command):
        known = self.chosen.setdefault(slot, command)
        assert known == command, f"slot {slot} has two chosen commands: {known} and {command}"
        while self.first_unknown in self.chosen:
            self.apply(self.chosen[self.first_unknown])
            self.first_unknown += 1

    def apply(self, command):
        if command == NO_OP:
            return
        reply = self.store.apply(command)
        if self.answers_clients and command["dest"] == self.io.name:
            self.io.reply(command, reply)

    def help_catch_up(self, node, first):
        """Send a node the commands that were applied here, from slot `first` on."""
        slots = range(first, self.first_unknown)[:CATCH_UP_COUNT]
        if slots:
            self.io.send(node, "learn", entries=[[slot, self.chosen[slot]] for slot in slots])
