"""Stage 1: one primary has the only copy of the store."""

from examples.skeletons.store.store import Store


class Node:
    def __init__(self, io):
        self.io = io
        self.store = Store()

    def on_request(self, request):
        self.io.send(self.io.names[0], "forward", request=request)

    def on_forward(self, source, request):
        self.io.send(source, "answer", request=request, reply=self.store.apply(request))

    def on_answer(self, _source, request, reply):
        self.io.reply(request, reply)
