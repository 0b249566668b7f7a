"""Stage 4: the node of stage 3 saves each change of its state, and repeats them at a restart."""

from tests.support.trial.store_project import stage_3


class Node(stage_3.Node):
    def __init__(self, io):
        super().__init__(io)
        self.learner.answers_clients = False
        for record in io.disk.records:
            self.restore(record)
        self.learner.answers_clients = True

    def restore(self, record):
        match record:
            case ["promised", ballot]:
                super().promise(ballot)
            case ["accepted", slot, ballot, command]:
                super().accept(slot, ballot, command)
            case ["chosen", slot, command]:
                super().learn(slot, command)

    def promise(self, ballot):
        self.io.disk.save(["promised", ballot])
        super().promise(ballot)

    def accept(self, slot, ballot, command):
        self.io.disk.save(["accepted", slot, ballot, command])
        super().accept(slot, ballot, command)

    def learn(self, slot, command):
        # This needs no sync, because the node can learn it again.
        if slot not in self.learner.chosen:
            self.io.disk.save(["chosen", slot, command], sync=False)
        super().learn(slot, command)
