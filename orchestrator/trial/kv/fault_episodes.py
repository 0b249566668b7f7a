"""Episodes that inject one fault while clients send random requests.

A fault lasts until the other nodes have answered a request, so it adapts to the program's own
timeouts. Most faults are aimed at the leader, which is taken to be the busiest sender.
"""

from typing import Final

from orchestrator.trial.kv.lab import Episode, Lab
from orchestrator.trial.kv.link_text import Nodes, links_from

_DELAY_S: Final = 0.002
_BURST_COUNT: Final = 15


def play(lab: Lab, episode: Episode) -> None:
    """Run an episode on a healthy cluster, and then check what the store still holds."""
    requests = lab.requests
    network = lab.cluster.network
    requests.send_randomly()
    network.delay_s = 0 if episode is quiet else _DELAY_S
    requests.await_write("between faults")
    lab.waits.settle()
    episode(lab)
    network.heal()
    network.delay_s = min(network.delay_s, _DELAY_S)
    requests.audit("even without faults" if episode is quiet else "after the repair")
    lab.waits.check()
    # New keys keep the search for a linearization small.
    requests.keys = [requests.keys[1], requests.new_key()]
    requests.used_keys.append(requests.keys[1])
    requests.send_randomly()


def quiet(lab: Lab) -> None:
    """Inject no fault, and send every node a cas for a missing key, which must not create it."""
    key = lab.requests.new_key()
    for name in lab.names:
        lab.cluster.request(name, "cas", key)
    lab.waits.settle()


def isolate_leader(lab: Lab) -> None:
    """Cut the leader off, and keep reading from it while the other side writes."""
    # Some leaders refuse reads while a write is open, so let the open writes finish.
    lab.requests.send_randomly(read_only=lab.names)
    lab.waits.settle()
    minority = _isolate(lab, _busiest(lab))
    lab.requests.send_randomly(read_only=minority)
    lab.requests.await_write("during a partition", but=minority)
    lab.waits.settle()


def swap_leaders(lab: Lab) -> None:
    """Cut the leader off, and bring it back just as its successor is cut off."""
    old = _busiest(lab)
    minority = _isolate(lab, old)
    lab.requests.send_randomly(read_only=minority)
    # These writes get a key of their own, because an unanswered write can excuse a lost one.
    lab.requests.used_keys.append(key := lab.requests.new_key())
    for _ in range(_BURST_COUNT):
        lab.cluster.request(old, "write", key)
    lab.requests.await_write("during a partition", but=minority)
    lab.cluster.run(0.05)
    minority = _isolate(lab, _busiest(lab, but=minority), but=minority)
    lab.requests.audit("during a partition", but=minority)
    lab.requests.read_everywhere([key])


def deafen_leader(lab: Lab) -> None:
    """Let the leader's writes spread without it hearing of that, and then cut it off."""
    leader = _busiest(lab)
    lab.cluster.network.cut(links_from(lab.others([leader]), [leader]))
    for key in lab.requests.keys:
        lab.cluster.request(leader, "write", key)
    lab.cluster.run(0.12)
    minority = _isolate(lab, leader)
    lab.requests.send_randomly(read_only=minority, spares_keys=True)
    lab.requests.await_read("during a partition", but=minority)
    lab.waits.settle()


def pause_leader(lab: Lab) -> None:
    """Pause the leader until it is replaced, and resume it with reads waiting."""
    lab.requests.send_randomly(read_only=lab.names)
    lab.waits.settle()
    leader = _busiest(lab)
    with lab.paused([leader]):
        # Without the cut, it would hear of its successor before it sees the reads.
        _cut_off(lab, [leader])
        lab.requests.send_randomly(read_only=[leader])
        lab.requests.await_write("during a pause", but=[leader])
        for key in lab.requests.keys:
            lab.cluster.request(leader, "read", key)
    lab.waits.settle()


def random_faults(lab: Lab) -> None:
    """Cut a random minority off, while messages are delayed and lost."""
    rng = lab.rng
    lab.cluster.network.degrade(rng.choice([0.002, 0.01, 0.03]), rng.choice([0.01, 0.05, 0.1]))
    minority = rng.sample(lab.names, rng.randint(1, len(lab.names) // 2))
    _cut_off(lab, minority)
    lab.cluster.run(rng.uniform(0, 1))
    lab.requests.await_write("during random faults", but=minority)


def kill_leader(lab: Lab) -> None:
    """Kill the leader right after a write, and restart it once it is replaced."""
    lab.requests.await_write("between faults")
    leader = _busiest(lab)
    lab.kill([leader])
    lab.requests.audit("while a node was down", but=[leader])
    lab.start([leader])


def kill_all(lab: Lab) -> None:
    """Kill all nodes right after a write, and restart them."""
    lab.requests.await_write("between faults")
    lab.kill(lab.names)
    lab.start(lab.names)


def lose_power(lab: Lab) -> None:
    """Kill all nodes right after a write, undo their unsynced writes, and restart them."""
    lab.requests.await_write("between faults")
    lab.kill(lab.names, loses_power=True)
    lab.start(lab.names)


def _busiest(lab: Lab, but: Nodes = ()) -> str:
    return lab.cluster.network.busiest(lab.others(but))


def _isolate(lab: Lab, name: str, but: Nodes = ()) -> list[str]:
    """Cut off the largest minority that has this node and none of ``but``, and return it."""
    minority = [name, *lab.rng.sample(lab.others([name, *but]), len(lab.names) // 2 - 1)]
    _cut_off(lab, minority)
    return minority


def _cut_off(lab: Lab, minority: Nodes) -> None:
    others = lab.others(minority)
    lab.cluster.network.cut(links_from(minority, others) | links_from(others, minority))
