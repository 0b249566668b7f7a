"""Steps that stage a state of the acceptors with ``next_round`` and the short ``deliver``."""


def next_round(round_, node="n1"):
    return {"next_round": {"node": node, "round": round_}}


def propose(node="n1", value="x"):
    return {"propose": {"at": node, "value": value}}


def deliver(kind, source, to, **fields):
    return {"deliver": {"kind": kind, "from": source, "to": to, **fields}}


def scenario(*steps, **fields):
    return {
        "version": 1,
        "title": "Staged",
        "nodes": 3,
        "manual": True,
        "steps": [*steps],
        **fields,
    }


RETRY = [{"fire": {"node": "n1", "timer": timer}} for timer in ("patience", "retry")]
TWO_BALLOTS = [
    next_round(5),
    propose(),
    deliver("prepare", "n1", ["n2", "n1"]),
    deliver("promise", "n1", "n1"),
    deliver("promise", "n2", "n1"),
    deliver("accept", "n1", "n2"),
    next_round(9),
    *RETRY,
    deliver("prepare", "n1", "n1"),
]
"""n1 promises 9.n1, n2 accepts x at 5.n1, and both Prepares to n3 stay undelivered."""
