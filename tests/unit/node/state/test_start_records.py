"""Detection of outdated disks from the records of starts in the peers' directories."""

import shutil

import pytest

from node.__main__ import main
from node.state.formatting import DiskLost, make_ready, owned
from node.state.inspection import Health, survey
from node.state.multi.disk_swap import new_disk
from node.state.outdated import OutdatedDisk, allow_outdated, check_not_outdated
from node.state.recovery import replace_disk
from node.state.start_records import record_files
from paxos.storage import open_storage, read_storage

MEMBERS = (1, 2, 3)
ALL = ("n1", "n2", "n3")


class Disks:
    def __init__(self, folder, protocol):
        self.root = folder / "disks"
        self.protocol = protocol
        self.arguments = self.root, "lab", MEMBERS
        make_ready(*self.arguments, protocol=protocol)

    def start(self, *nodes, running=ALL):
        """Start nodes, and write the records as the lab does."""
        incarnations = {}
        for node in running:
            with owned(self.root / node) as files:
                if node in nodes:
                    open_storage(files, "lab", int(node[1]), MEMBERS, protocol=self.protocol)
                incarnations[node] = read_storage(files).incarnation
        for peer in running:
            for name, content in record_files(peer, incarnations).items():
                (self.root / peer / name).write_bytes(content)

    def back_up(self, name):
        return shutil.copytree(self.root, self.root.with_name(name))

    def restore(self, backup, *nodes):
        for node in nodes:
            shutil.rmtree(self.root / node)
            shutil.copytree(backup / node, self.root / node)

    def outdated(self):
        return survey(*self.arguments, protocol=self.protocol).having(Health.OUTDATED)


@pytest.fixture(params=["single", "multi"])
def disks(tmp_path, request):
    disks = Disks(tmp_path, request.param)
    disks.start(*ALL)
    return disks


@pytest.fixture
def backup(disks):
    """A copy of all disks, after which every node has started again."""
    backup = disks.back_up("backup")
    disks.start(*ALL)
    return backup


@pytest.mark.parametrize(
    ("restored", "outdated"), [((), []), (("n2",), [2]), (("n1", "n2"), [1, 2]), (ALL, [])]
)
def test_restored_disks_are_outdated_unless_all_are_restored(disks, backup, restored, outdated):
    disks.restore(backup, *restored)
    assert disks.outdated() == outdated


def test_disks_from_two_backups_do_not_fit_together(disks, backup):
    later = disks.back_up("later")
    disks.start(*ALL)
    disks.restore(later, *ALL)
    disks.restore(backup, "n3")
    assert disks.outdated() == [3]


def test_later_backup_is_valid_after_the_cluster_has_run_from_an_earlier_one(disks, backup):
    later = disks.back_up("later")
    disks.restore(backup, *ALL)
    disks.start(*ALL)
    disks.start("n2")
    disks.restore(later, *ALL)
    assert disks.outdated() == []


def test_node_that_was_down_is_not_outdated(disks):
    disks.start("n1", "n2", running=("n1", "n2"))
    assert disks.outdated() == []


def test_backup_without_records_may_be_copied_over_all_disks(disks, backup):
    records = shutil.ignore_patterns("started-*")
    shutil.copytree(backup, disks.root, ignore=records, dirs_exist_ok=True)
    assert disks.outdated() == []


def test_records_of_an_earlier_cluster_do_not_count(disks):
    disks.start("n3")
    for segment in disks.root.glob("*/segment-*"):
        segment.unlink()
    make_ready(*disks.arguments, protocol=disks.protocol)
    disks.start("n1", "n2", running=("n1", "n2"))
    assert disks.outdated() == []


@pytest.mark.parametrize("content", [b"", b"99", b"\0" * 8, b"9" * 5000 + b" 1\n"])
def test_damaged_record_is_ignored(disks, content):
    (disks.root / "n1" / "started-n2").write_bytes(content)
    assert disks.outdated() == []


def test_refused_disks_stay_outdated_after_the_only_witness_is_lost(disks, backup):
    latest = disks.back_up("latest")
    disks.restore(backup, "n1", "n2")
    for _ in range(3):
        with pytest.raises(DiskLost):
            make_ready(*disks.arguments, protocol=disks.protocol)
        shutil.rmtree(disks.root / "n3", ignore_errors=True)
    assert disks.outdated() == [1, 2]
    shutil.copytree(latest / "n1", disks.root / "n1", dirs_exist_ok=True)
    assert allow_outdated(*disks.arguments, protocol=disks.protocol) == [2]
    assert make_ready(*disks.arguments, protocol=disks.protocol).having(Health.SOUND) == [1, 2]


def test_refused_disk_is_valid_for_good_once_the_others_are_restored_too(disks, backup):
    disks.restore(backup, "n2")
    assert make_ready(*disks.arguments, protocol=disks.protocol).having(Health.OUTDATED) == [2]
    disks.restore(backup, "n1", "n3")
    assert not make_ready(*disks.arguments, protocol=disks.protocol).out
    disks.start("n1", "n3", running=("n1", "n3"))
    assert disks.outdated() == []


def test_allowing_an_outdated_disk_makes_it_usable(disks, backup):
    disks.restore(backup, "n2")
    assert allow_outdated(*disks.arguments, protocol=disks.protocol) == [2]
    assert disks.outdated() == []


def test_listed_node_refuses_its_disk_until_it_has_a_new_one(disks, backup, tmp_path):
    disks.restore(backup, "n2")
    identity = tmp_path / "identity"
    flags = ["--cluster", "lab", "--members", "n1,n2,n3", "--protocol", disks.protocol]
    assert main(["format-all", *flags, f"--root={disks.root}", f"--identity-file={identity}"]) == 0
    check_not_outdated(identity, 1, disks.root / "n1")
    with pytest.raises(OutdatedDisk):
        check_not_outdated(identity, 2, disks.root / "n2")
    if disks.protocol == "multi":
        new_disk(*disks.arguments, 2, disk="new", epoch=0, above=0)
    else:
        replace_disk(*disks.arguments, 2, above=0)
    check_not_outdated(identity, 2, disks.root / "n2")
    assert disks.outdated() == []
