"""The node of stage 2 with a disk: a store that survives restarts, and has no leader."""

from tests.support.trial.store_project import stage_2


class Node(stage_2.Node):
    def __init__(self, io):
        super().__init__(io)
        self.learner.answers_clients = False
        for record in io.disk.records:
            self.restore(record)
        self.learner.answers_clients = True

    def restore(self, record):
        match record:
            case ["round", number]:
                self.round = number
            case ["promised", slot, ballot]:
                super().promise(slot, ballot)
            case ["accepted", slot, ballot, command]:
                super().accept(slot, ballot, command)
            case ["chosen", slot, command]:
                super().learn(slot, command)

    def new_ballot(self):
        ballot = super().new_ballot()
        self.io.disk.save(["round", self.round])
        return ballot

    def promise(self, slot, ballot):
        if ballot != self.promised.get(slot):
            self.io.disk.save(["promised", slot, ballot])
        super().promise(slot, ballot)

    def accept(self, slot, ballot, command):
        self.io.disk.save(["accepted", slot, ballot, command])
        super().accept(slot, ballot, command)

    def learn(self, slot, command):
        # This needs no sync, because the node can learn it again.
        if slot not in self.learner.chosen:
            self.io.disk.save(["chosen", slot, command], sync=False)
        super().learn(slot, command)
