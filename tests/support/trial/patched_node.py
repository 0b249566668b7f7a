"""``examples/node.py`` with small patches that add mistakes or other correct designs."""

import shutil
import sys

from tests.support.paths import ROOT

MISTAKES = {
    "ignores reports": ("if reports:", "if False:"),
    "takes the lowest report": ("max(reports,", "min(reports,"),
    "takes the most frequent report": (
        "key=lambda report: from_wire(report.ballot)",
        "key=lambda one: (reports.count(one), from_wire(one.ballot))",
    ),
    "takes the rarest report": (
        "key=lambda report: from_wire(report.ballot)",
        "key=lambda one: (-reports.count(one), from_wire(one.ballot))",
    ),
    "takes the greatest value": ("from_wire(report.ballot)", "report.value"),
    "ignores an empty report": ('r.promise.HasField("accepted")', "r.promise.accepted.value"),
    "never updates the highest ballot": (
        "max(reports, key=lambda report: from_wire(report.ballot))",
        "[r for r in reports if from_wire(r.ballot) >= from_wire(reports[0].ballot)][-1]",
    ),
    "compares only rounds": ("from_wire(report.ballot)", "report.ballot.round"),
    "compares ballots as text": ("from_wire(report.ballot)", "str(from_wire(report.ballot))"),
    "keeps its value if reported": (
        "if reports:",
        "if reports and value not in [report.value for report in reports]:",
    ),
    "loses the empty value": ("(report.ballot)).value", "(report.ballot)).value or value"),
    "learns the first vote": (
        "        self.learned[instance] = pb.LearnRequest(",
        (
            '        value = self.disk.states[instance]["first vote"]\n'
            "        self.learned[instance] = pb.LearnRequest("
        ),
        "            agreed[peer] = reply\n",
        (
            "            agreed[peer] = reply\n"
            '            if method == "Accept":\n'
            '                self.disk.states[request.instance].setdefault("first vote", request.value)\n'
        ),
    ),
    "half is a quorum": ("len(ACCEPTORS) // 2 + 1", "(len(ACCEPTORS) + 1) // 2"),
    "keeps the ballot of an equal value": (
        "        self.disk.save(request.instance, promised=ballot, accepted",
        (
            '        if not state["accepted"] or state["accepted"][1] != request.value.decode():\n'
            "            self.disk.save(request.instance, promised=ballot, accepted"
        ),
    ),
    "strips the value": (
        "AcceptRequest(**head, value=value)",
        "AcceptRequest(**head, value=value.strip())",
    ),
    "two are a quorum": ("len(ACCEPTORS) // 2 + 1", "2"),
    "flexible quorums": (
        ">= QUORUM:",
        '>= (QUORUM if method == "Prepare" else len(ACCEPTORS) - QUORUM + 1):',
    ),
    "one counter in memory": (
        "self.disk.save(instance, round=number)",
        (
            'number = max(number, self.disk.states[instance]["promised"][0] + 1)\n'
            '        number = self.last = max(number, getattr(self, "last", 0) + 1)'
        ),
    ),
    "small quorum": ("// 2 + 1", "// 2"),
    "one vote is enough": (">= QUORUM:", '>= (QUORUM if method == "Prepare" else 1):'),
    "reuses numbers": (
        "self.disk.save(instance, round=number)",
        'self.disk.states[instance]["round"] = number',
    ),
    "never syncs its round": (
        "self.disk.save(instance, round=number)",
        (
            "self.disk.file.write(json.dumps([instance, {'round': number}]).encode() + b'\\n')\n"
            "        self.disk.file.flush()\n"
            "        self.disk.states[instance]['round'] = number"
        ),
    ),
    "forgets the pair": (
        "json.dumps([instance, change])",
        'json.dumps([instance, {**change, "accepted": None}])',
    ),
    "accepts below its promise": ('if ballot < state["promised"]:', "if False:"),
    "tells its own value": ("told = chosen.value", "told = request.value"),
    "calls unknown failed": ('outcome="UNKNOWN"', 'outcome="FAILED"'),
    "ends at a Learn": ("self.learned[request.instance] = request", "os._exit(7)"),
    "ends at a Propose": (
        "        try:\n            async with",
        "        os._exit(7)\n        try:\n            async with",
    ),
    "replies nothing": ("return pb.PrepareReply(promise=", "return pb.PrepareReply() or dict(x="),
    "never decides": ("if not promises:", "if True:"),
}

HABITS = {
    "asks one by one": (
        "for call in asyncio.as_completed(self.call_all(method, request)):\n",
        (
            "async def ask(peer):\n"
            "            try:\n"
            "                return peer, await getattr(self.peers[peer], method)(request, timeout=1)\n"
            "            except grpc.RpcError:\n"
            "                return peer, None\n"
            "        for call in map(ask, self.peers):\n"
        ),
    ),
    "forwards proposals": (
        "        try:\n            async with",
        (
            "        if ME != 2:\n"
            "            return await self.peers[2].Propose(request)\n"
            "        try:\n            async with"
        ),
    ),
    "no disk": ("json.dumps([instance, change])", "json.dumps([instance, {}])"),
    "refuses an empty value": (
        "        try:\n            async with",
        (
            "        if not request.value:\n"
            '            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, "empty")\n'
            "        try:\n            async with"
        ),
    ),
    "no Learn": ("async def Learn(", "async def unused("),
    "tells nobody": ('self.call_all("Learn", self.learned[instance])', "pass"),
    "answers itself inside": (
        "async def call(peer):\n",
        (
            "async def call(peer):\n"
            "            if peer == ME:\n"
            "                return peer, await getattr(self, method)(request, None)\n"
        ),
    ),
}


def whole_node(folder, *patches):
    """Write the example with the named patches into a folder, and return its command."""
    text = (ROOT / "examples/node.py").read_text()
    for name in patches:
        patch = (MISTAKES | HABITS)[name]
        for old, new in zip(patch[::2], patch[1::2], strict=True):
            assert text.count(old) == 1, f"the patch {name!r} no longer fits the example"
            text = text.replace(old, new)
    shutil.copy(ROOT / "proto/node/wire/paxos.proto", folder)
    (folder / "patched_node.py").write_text(text)
    return [sys.executable, str(folder / "patched_node.py")]
