"""One computer, with a real ``Node`` on a directory in memory."""

from pathlib import Path

from paxos import multi
from paxos.storage.virtual import VirtualFiles
from tests.support.multi.node_simulation.checker import Machine
from tests.support.multi.node_simulation.reconfiguration.sockets import HOST

_PATH = Path(__file__).parent
"""``Disk`` checks that its path exists. It reads and writes only the host's ``files``."""


def address_of(number):
    return f"127.0.0.1:{number}"


class MemoryFiles(VirtualFiles):
    """Replaces ``LockedFiles``. There is no directory to create, lock or check."""

    def _do_nothing(self):
        pass

    create = lock = close = check_path = _do_nothing


class CheckedNode(multi.Node):
    def _stop(self, failure):
        if failure:
            self.host.on_failure(failure)
        super()._stop(failure)


class Host:
    """A founder, or an added node if it has a ticket.

    Attributes:
        node: the running node, or ``None``.
        disk: the name of the present disk, or ``None`` until that is formatted.
        is_switched_off: whether the operator has stopped the node for good.
        options: further arguments for the node.
    """

    def __init__(self, cluster, number, ticket=None):
        self.cluster, self.number, self.ticket = cluster, number, ticket
        self.rng, self.checker = cluster.rng, cluster.checker
        self.node, self.disk, self.files = None, None, MemoryFiles()
        self.has_lost_disk = self.is_switched_off = False
        self.options = {}

    async def start(self):
        if self.node or self.is_switched_off:
            return
        HOST.set(self)
        self.machine = Machine(self.checker, 0)
        options = {
            "machine": self.machine,
            "rejoin": self.has_lost_disk and not self.disk,
            "checkpoint_slot_count": self.cluster.checkpoint_slot_count,
            **self.options,
        }
        if self.ticket:
            node = CheckedNode.from_ticket(self.ticket, _PATH, **options)
        else:
            addresses = [address_of(number) for number in self.checker.founders]
            is_new = not (self.disk or self.has_lost_disk)
            node = CheckedNode(
                self.number, addresses, _PATH, cluster="simulated", create=is_new, **options
            )
        node.host = self
        self.node = await node.__aenter__()
        self.disk = node._replica.learner.context.disk

    def on_failure(self, failure):
        self.checker.require(False, "no node fails", self.number, failure)

    def cut_power(self):
        """Stop the node, perhaps in the middle of a file operation, and lose unsynced data."""
        if not (node := self.node):
            return
        rng, files, self.node = self.rng, self.files, None
        node._stop(None)
        if node._syncer.is_busy:
            self.checker.seen["power cut during a sync"] += 1
            files.kill_at(files.verb_count + rng.randint(1, 6), rng.randrange(300))
            # The checker must credit the interrupted sync to this host, and not to the caller's.
            token = HOST.set(self)
            node._syncer.kill()
            HOST.reset(token)
        files.power_loss(lambda count: rng.choice([0, rng.randint(0, count), count]))

    def lose_disk(self):
        self.cut_power()
        self.disk, self.files, self.has_lost_disk = None, MemoryFiles(), True

    def on_sync(self):
        """Return the duration of the sync that starts now, and perhaps plan a power cut in it."""
        cluster = self.cluster
        duration_s = cluster.longest_sync_s * self.rng.choice([0.05, 0.2, 1])
        if self.rng.random() < cluster.power_cut_rate:
            cluster.loop.call_later(self.rng.uniform(0, duration_s), self._reboot)
        return duration_s

    def _reboot(self):
        if self.node and self.cluster.power_cut_rate:
            self.cut_power()
            self.cluster.spawn(self.start())
