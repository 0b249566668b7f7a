"""Wrong: after a failed phase 1, it counts those Promises towards its next ballot."""

from _base import Node, serve


class _AddsUpPromises(Node):
    def __init__(self):
        super().__init__()
        self.left_over = {}

    def prepare(self, head):
        reports = self.left_over.pop(head["instance"], {}) | super().prepare(head)
        if len(reports) < self.quorum:
            self.left_over[head["instance"]] = reports
        return reports


serve(_AddsUpPromises())
