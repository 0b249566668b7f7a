"""A deterministic simulator that runs a whole cluster in one process, in virtual time.

It drives the same protocol core, storage and recorder as ``node/``, so it logs the same events as
a real cluster and uses the same checker. Time jumps from one event to the next. Latency, jitter
and loss come from the seed (``paxos.rng``), so the same seed and commands produce the same
bytes on every Python version.

    world = World(seed=7, node_count=5)
    world.propose(0, node=1, value="apple")
    world.run()
    print(world.transcript())

A node can be killed during a sync. Its write then survives, because the page cache outlives the
process, but its reply is never sent. If the node loses power instead, the write is lost as well.

- ``world``: the clock and the commands.
- ``node``, ``disk``: a process and its storage.
- ``network``, ``gate``: links, message transport and message filters.
- ``steps``: the cache of protocol transitions.
- ``conditions``: latency, loss and sync times.
- ``plan``, ``fuzz``, ``shrink``: the fuzzer.
- ``seed_loop``: the loop and the statistics that it shares with the Multi-Paxos fuzzer.
- ``implementation``: the correct protocol or a broken variant, as the caller supplies it.
- ``backend``, ``player``: execution of scenarios.
- ``multi``: Multi-Paxos on the same clock, network and disks, and its fuzzer.
- ``old_elections``: the Multi-Paxos elections that stored recipes and exports need.

Part: the bug finders.
"""

from paxos.simulator.conditions import CALM, Conditions
from paxos.simulator.world import World

__all__ = ["CALM", "Conditions", "World"]
