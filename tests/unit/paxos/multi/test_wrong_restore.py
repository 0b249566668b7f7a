"""A ``restore`` that loses the state stops the start, and each refusal leaves a way to the data."""

import json
import pickle
import re

import pytest

from paxos import multi
from paxos.multi.arguments import format_record_of
from paxos.multi.records import read_records
from paxos.multi.restore_check import restore_problem
from paxos.multi_protocol.records import recover
from tests.support.multi.machines.queues import DropsEmptyQueues, Queues
from tests.support.multi.real_nodes.loopback_cluster import PATIENT, run_cluster


class Tickets:
    def __init__(self):
        self.numbers = {}

    def apply(self, command):
        return b"%d" % self.numbers.setdefault(command.decode(), len(self.numbers) + 1)

    def snapshot(self):
        return json.dumps(self.numbers).encode()

    def restore(self, data):
        self.numbers = json.loads(data)


class Forgetful(Tickets):
    """It loses only a part of the state."""

    def restore(self, data):
        self.numbers = dict(list(json.loads(data).items())[:1])


class Silent(Tickets):
    """Its results never show the state."""

    def apply(self, command):
        super().apply(command)
        return b"ok"


class WithoutSelf(Silent):
    def restore(self, data):
        json.loads(data)


class SilentlyForgetful(Silent, Forgetful):
    pass


class Renumbering(Silent):
    """Its snapshot keeps its size."""

    def restore(self, data):
        self.numbers = dict.fromkeys(json.loads(data), 0)


class Inventing(Silent):
    """Its snapshot grows."""

    def restore(self, data):
        self.numbers = json.loads(data) | {"deleted": 0}


class Reordering(Tickets):
    """A correct class whose snapshot has another order after each restore, as with a set."""

    def restore(self, data):
        self.numbers = dict(reversed(json.loads(data).items()))


class Reworded(Tickets):
    def apply(self, command):
        return b"number " + super().apply(command)


class Counting(Tickets):
    """It also counts its commands, but leaves that count out of its snapshot."""

    count = 0

    def apply(self, command):
        self.count += 1
        return b"%s after %d" % (super().apply(command), self.count)


class CorrectedCounting(Counting):
    def snapshot(self):
        return json.dumps([self.numbers, self.count]).encode()

    def restore(self, data):
        state = json.loads(data)
        self.numbers, self.count = state if isinstance(state, list) else (state, 0)


class OmitsEmptyQueues(Queues):
    def snapshot(self):
        return json.dumps({name: jobs for name, jobs in self.queues.items() if jobs}).encode()


class AsyncRestore(Tickets):
    async def restore(self, data):
        super().restore(data)


class Service:
    """A cluster of one replica, whose directory outlives its starts."""

    def __init__(self, path):
        self.path = path
        multi.Disk(path, 1, 1, cluster="shop", create=True).close()

    def run(self, kind, names=""):
        """Start the node with a class, and return the result for each letter."""
        with multi.Disk(self.path, 1, 1, cluster="shop") as disk:
            options = {"cluster": "shop", "machine": kind(), "checkpoint_slot_count": 5}
            replica = multi.Replica(1, 1, disk.records, **options)
            results = []
            for name in names:
                replica.submit(0, name.encode())
                write = replica.to_sync()
                disk.sync(write)
                results += [reply.result for reply in replica.synced(write).replies]
            return results

    def stored(self):
        with multi.Disk(self.path, 1, 1, cluster="shop") as disk:
            found = read_records(disk.records, format_record_of(1, 1, "shop"))
        return recover(found.checkpoint, found.instances, found.chosen)


@pytest.fixture
def service(tmp_path):
    return Service(tmp_path / "n1")


@pytest.mark.parametrize("first", [Tickets, Forgetful])
def test_wrong_restore_stops_each_start_and_the_corrected_class_has_all_data(service, first):
    service.run(first, "abcdefgh")
    before = service.stored()
    for _ in range(2):
        with pytest.raises(multi.MachineError, match=r"Forgetful\.restore"):
            service.run(Forgetful)
    assert service.stored() == before
    assert service.run(Tickets, "bhi") == [b"2", b"8", b"9"]


@pytest.mark.parametrize("names", ["abcde", "abcdefgh"])
def test_restore_that_changes_nothing_stops_a_start_and_a_backup(service, tmp_path, names):
    service.run(Silent, names)
    backup = tmp_path / "shop.backup"
    multi.backup_directory(service.path, backup, machine=Silent())
    before = backup.read_bytes(), service.stored()
    with pytest.raises(multi.MachineError):
        service.run(WithoutSelf)
    with pytest.raises(multi.MachineError):
        multi.backup_directory(service.path, backup, machine=WithoutSelf())
    assert (backup.read_bytes(), service.stored()) == before
    assert service.run(Tickets, "e") == [b"5"]


LOSSY = [SilentlyForgetful, Renumbering, Inventing]


@pytest.mark.parametrize("kind", LOSSY)
def test_loss_that_no_result_shows_stops_a_start_and_a_backup(service, tmp_path, kind):
    service.run(kind, "abcdefgh")
    with pytest.raises(multi.MachineError):
        service.run(kind, "ijklm")
    with pytest.raises(multi.MachineError):
        multi.backup_directory(service.path, tmp_path / "shop.backup", machine=kind())
    assert not (tmp_path / "shop.backup").exists()
    assert service.run(Tickets, "bhi") == [b"2", b"8", b"9"]


@pytest.mark.parametrize("kind", LOSSY)
def test_lossy_restore_creates_no_directory_from_a_backup(service, tmp_path, kind):
    service.run(Tickets, "abc")
    multi.backup_directory(service.path, backup := tmp_path / "shop.backup", machine=Tickets())

    async def scenario(cluster):
        options = {"cluster": "shop-2", "machine": kind(), "create": True, "backup": backup}
        with pytest.raises(multi.MachineError):
            await multi.Node(1, [cluster.addresses[1]], tmp_path / "new", **options).__aenter__()

    run_cluster(scenario, tmp_path, has_machine=True)
    assert not (tmp_path / "new").exists()


@pytest.mark.parametrize("jobs", ["ab", "abcdefgh"], ids=["initial state", "later checkpoint"])
def test_references_class_with_a_new_format_starts_on_the_old_data(service, root, jobs):
    reference = (root / "docs/reference/library.md").read_text(encoding="utf-8")
    classes = {"json": json}
    for code in re.findall(r"(?m)^class \w*Queue\b.*\n(?: .*\n|\n)+", reference):
        exec(code, classes)  # noqa: S102
    service.run(classes["Queue"], jobs)
    service.run(classes["PausableQueue"], ["/pause", *"ijklm"])
    results = service.run(classes["PausableQueue"], ["take", "/resume", "take"])
    assert results == [b"", b"ok", b"a"]


def test_class_that_reorders_its_snapshot_starts_after_any_number_of_commands(service):
    names = iter("abcdefghijklmnopqrstuvwxyzABCDEFGHIJ")
    results = []
    for count in range(1, 9):
        results += service.run(Reordering, [next(names) for _ in range(count)])
    assert results == [b"%d" % number for number in range(1, 37)]


def test_other_results_do_not_stop_the_start(service):
    service.run(Tickets, "abcdefgh")
    assert service.run(Reworded, "h") == [b"number 8"]


DRAINING = ["push mail 1", *["pop mail"] * 4]
"""These commands end at a checkpoint."""


def test_refused_drained_queue_starts_once_restore_keeps_it(service):
    service.run(DropsEmptyQueues, [*DRAINING, "push mail 2"])
    with pytest.raises(multi.MachineError, match="drained queue"):
        service.run(DropsEmptyQueues)
    assert service.run(Queues, ["pop mail"]) == [b"2"]


@pytest.mark.parametrize(
    ("old", "commands", "new", "command", "result"),
    [
        (Counting, "abcdefgh", CorrectedCounting, b"h", b"8 after 4"),
        (Queues, DRAINING, OmitsEmptyQueues, b"push mail 2", b"1"),
        (Queues, [*DRAINING, "push mail 2"], OmitsEmptyQueues, b"pop mail", b"2"),
    ],
)
def test_refused_correct_class_gets_its_data_only_by_the_operators_decision(
    service, tmp_path, old, commands, new, command, result
):
    service.run(old, commands)
    before = service.stored()
    backup = tmp_path / "shop.backup"
    with pytest.raises(multi.MachineError):
        multi.backup_directory(service.path, backup, machine=new())
    assert not backup.exists()

    multi.backup_directory(service.path, backup, machine=new(), trust_restore=True)
    with pytest.raises(multi.MachineError):
        service.run(new)
    assert service.stored() == before

    async def scenario(cluster):
        addresses = [cluster.addresses[1]]
        options = {"cluster": "shop-2", "machine": new(), "create": True, "backup": backup}
        async with multi.Node(1, addresses, tmp_path / "restored", **options) as node:
            assert (await node.submit(command, **PATIENT)).result == result

    run_cluster(scenario, tmp_path, has_machine=True)


def test_trusted_restore_never_replaces_a_backup(service, tmp_path):
    service.run(Tickets, "abcdefgh")
    backup = tmp_path / "shop.backup"
    multi.backup_directory(service.path, backup, machine=Tickets())
    before = backup.read_bytes()
    with pytest.raises(FileExistsError):
        multi.backup_directory(service.path, backup, machine=WithoutSelf(), trust_restore=True)
    assert backup.read_bytes() == before


def test_trust_does_not_cover_a_certain_mistake(service, tmp_path):
    service.run(Tickets, "abcdefgh")
    with pytest.raises(multi.MachineError):
        multi.backup_directory(
            service.path, tmp_path / "shop.backup", machine=AsyncRestore(), trust_restore=True
        )


def test_followers_and_added_nodes_check_their_restores_too(tmp_path):
    async def submit(cluster, count):
        for _ in range(count):
            await cluster.write(1)

    async def scenario(cluster):
        cluster.founders = [cluster.addresses[number] for number in (1, 2, 3)]
        for number in (1, 2, 3):
            await cluster.start(number, machine=Tickets(), create=True)
        await submit(cluster, 3)
        await cluster.invite(4)
        await cluster.start(4, machine=Tickets())
        await cluster.until_votes(4)
        await submit(cluster, 6)
        await cluster.stop(1, 2, 3, 4)
        for number in (1, 2, 3, 4):
            with pytest.raises(multi.MachineError):
                await cluster.start(number, machine=Forgetful())
            await cluster.start(number, machine=Reordering())
        assert (await cluster[4].submit(b"new", **PATIENT)).result == b"10"

    run_cluster(scenario, tmp_path, has_machine=True)


class Pickled:
    """A correct class. Loading merges its equal strings of one letter, which shortens the pickle."""

    def __init__(self):
        self.state = {"letters": [], "seen": set(), "average": float("nan"), "raw": bytearray(1)}

    def apply(self, command):
        letter = command.decode().upper()
        self.state["letters"].append(letter)
        self.state["seen"].add(letter)
        return b"%d" % len(self.state["letters"])

    def snapshot(self):
        return pickle.dumps(self.state)

    def restore(self, data):
        self.state = pickle.loads(data)  # noqa: S301


def test_class_that_pickles_equal_strings_starts_again(service):
    service.run(Pickled, "abababab")
    assert service.run(Pickled, "a") == [b"9"]


@pytest.mark.parametrize(
    "loss", [{"seen": set()}, {"letters": list("ABABABA")}, {"letters": list("ABABABAA")}]
)
def test_loss_in_a_pickle_is_found(loss):
    machine = Pickled()
    for letter in "abababab":
        machine.apply(letter.encode())
    data = machine.snapshot()
    machine.restore(data)
    assert machine.snapshot() != data
    assert restore_problem(machine, data, None) is None
    machine.state |= loss
    assert restore_problem(machine, data, None) is not None
