"""State machines whose state can be empty without being the initial one."""

import json


class Queues:
    def __init__(self):
        self.queues = {}

    def apply(self, command):
        verb, name, *job = command.decode().split()
        if verb == "push":
            self.queues.setdefault(name, []).extend(job)
            return b"%d" % len(self.queues[name])
        return self.queues[name].pop(0).encode() if self.queues.get(name) else b""

    def snapshot(self):
        return json.dumps(self.queues).encode()

    def restore(self, data):
        self.queues = json.loads(data)


class DropsEmptyQueues(Queues):
    """No result shows the difference, but a node cannot tell it from a lost state."""

    def restore(self, data):
        self.queues = {name: jobs for name, jobs in json.loads(data).items() if jobs}
