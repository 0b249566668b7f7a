"""Formatting, surveying, locking and replacing state directories, including interruptions."""

import json
import shutil
from contextlib import closing, suppress
from itertools import cycle, product

import pytest

from node.__main__ import main
from node.state.files import LOCK, InUse, RealFiles
from node.state.formatting import (
    DiskLost,
    format_all,
    format_one,
    make_ready,
    owned,
    read_directory,
)
from node.state.inspection import Health, survey
from node.state.recovery import NotReplaced, replace_disk
from paxos.storage import NotCommitted, StorageError, open_storage
from paxos.storage.damage import corrupt
from paxos.storage.format import FormatRecord
from paxos.storage.formatting import prepare_directory
from tests.support.core.disks import record
from tests.support.interrupted_io import FAULTS, cut_off
from tests.support.thorough import THOROUGH

LAB = "lab", (1, 2, 3)


def start(root, node, *records):
    """Start an incarnation, write these records and return the recovered state."""
    with owned(root / f"n{node}") as files:
        storage, recovered = open_storage(files, "lab", node, LAB[1], marks=True)
        for new_record in records:
            storage.append([new_record])
            storage.sync()
    return recovered


def segments(folder):
    """Return a digest of each segment."""
    return {path.name: hash(path.read_bytes()) for path in folder.glob("segment-*")}


def damage(folder):
    """Flip one bit."""
    with closing(RealFiles(folder)) as files:
        corrupt(files)


def swap(folder):
    """Replace the disk with one from an earlier cluster with the same name."""
    other = folder.parent.with_name("earlier")
    format_all(other, *LAB)
    shutil.rmtree(folder)
    (other / folder.name).rename(folder)


HARMS = {Health.DAMAGED: damage, Health.LOST: shutil.rmtree, Health.FOREIGN: swap}


@pytest.fixture
def root(tmp_path):
    """Three disks, of which n3's has three segments."""
    format_all(tmp_path / "root", *LAB)
    start(tmp_path / "root", 3, *(record(number, 9000) for number in (1, 2, 3)))
    return tmp_path / "root"


# The short list has every harm and every fault, but not in every combination.
RECOVERIES = list(product(HARMS, FAULTS) if THOROUGH else zip(cycle(HARMS), FAULTS))


class TestEveryStep:
    @pytest.mark.parametrize("fault", FAULTS)
    def test_interrupted_format_is_finished(self, tmp_path, fault):
        (tmp_path / "root").mkdir()
        early_counts = set()
        for root, is_done in cut_off(tmp_path / "root", lambda path: format_all(path, *LAB), fault):
            early = []
            for node in LAB[1]:
                with suppress(StorageError):
                    early.append(start(root, node, record(1, 5)).node_id)
            assert len(early) == 3 or not is_done
            assert make_ready(root, *LAB).voters == [1, 2, 3]
            assert [node for node in LAB[1] if start(root, node).instances] == early
            early_counts.add(len(early))
        assert early_counts == {0, 1, 2, 3}

    @pytest.mark.parametrize(("harm", "fault"), RECOVERIES)
    def test_interrupted_recovery_is_finished(self, root, harm, fault):
        HARMS[harm](root / "n3")
        old, again_count = segments(root / "n3"), 0
        for left, is_done in cut_off(root, lambda path: replace_disk(path, *LAB, 3, 7), fault):
            readiness = make_ready(left, *LAB)
            assert readiness.voters == [1, 2]
            if readiness.out:
                assert not is_done
                replace_disk(left, *LAB, 3, 7)
                again_count += 1
            begun = start(left, 3)
            assert (begun.votes, begun.incarnation, begun.instances) == (False, 8, {})
            assert begun.identity == readiness.identity
            # A power loss may leave a file under both names; then it is kept twice.
            assert segments(left / "n3" / "aside-1").items() >= old.items()
        assert again_count > 5

    @pytest.mark.parametrize("fault", FAULTS)
    @pytest.mark.parametrize("identity", ["", "0123456789abcdef"], ids=["version 1", "version 2"])
    def test_interrupted_start_loses_nothing(self, tmp_path, identity, fault):
        """This includes the start that upgrades a directory from release 0.1.0."""
        folder = tmp_path / "root" / "n3"
        format_one(folder, "lab", 3, LAB[1], identity)
        with owned(folder) as files:
            open_storage(files, "lab", 3, LAB[1])[0].append([record(1, 5)])
        incarnations = []
        for left, _ in cut_off(folder.parent, lambda path: start(path, 3), fault):
            recovered = start(left, 3)
            assert recovered.instances[1].accepted == record(1, 5).accepted
            incarnations.append(recovered.incarnation)
        assert (incarnations[0], incarnations[-1]) == (2, 3)


def test_node_rejects_a_prepared_directory(tmp_path):
    with owned(tmp_path / "n1") as files:
        prepare_directory(files, FormatRecord("lab", 1, LAB[1], "0123456789abcdef"))
    with pytest.raises(NotCommitted, match="format-all"):
        start(tmp_path, 1)


@pytest.mark.parametrize("harm", HARMS)
def test_cluster_is_ready_only_with_a_healthy_majority(root, harm):
    HARMS[harm](root / "n3")
    old = segments(root / "n3")
    assert [(disk.node_id, disk.health) for disk in make_ready(root, *LAB).out] == [(3, harm)]
    with pytest.raises(StorageError, match="n3"):
        format_all(root, *LAB)
    shutil.rmtree(root / "n2")
    with pytest.raises(DiskLost, match=r"has 1 \(n1\). n2: its disk is lost; n3: its disk is"):
        make_ready(root, *LAB)
    assert segments(root / "n3") == old


def test_individually_formatted_directories_form_one_cluster(tmp_path):
    """Release 0.1.0 formats each directory separately."""
    for node in (1, 2):
        format_one(tmp_path / f"n{node}", "lab", node, LAB[1])
    replace_disk(tmp_path, *LAB, 3, 0)
    assert survey(tmp_path, *LAB).out == []
    format_one(tmp_path / "other", "other", 1, LAB[1])
    assert read_directory(tmp_path / "other")["identity"] != survey(tmp_path, *LAB).identity


def test_replace_rejects_a_healthy_disk_a_locked_disk_or_too_few_voters(root):
    with pytest.raises(NotReplaced, match="is healthy"):
        replace_disk(root, *LAB, 3, 0)
    damage(root / "n3")
    with owned(root / "n3"), pytest.raises(InUse):
        replace_disk(root, *LAB, 3, 0)
    replace_disk(root, *LAB, 3, 0)
    shutil.rmtree(root / "n2")
    with pytest.raises(NotReplaced, match="n1 would be left to vote, but a majority needs 2"):
        replace_disk(root, *LAB, 2, 0)
    assert not (root / "n2").exists()


def test_second_replacement_keeps_both_old_disks(root, capsys):
    command = ["recover", "--cluster=lab", "--members=n1,n2,n3", f"--root={root}", "--node=n3"]
    for number in (1, 2):
        damage(root / "n3")
        assert main(["read", str(root / "n3")]) == 3
        assert "the `recover` command brings it back" in capsys.readouterr().err
        assert main([*command, "--above=0"]) == 0
        report = json.loads(capsys.readouterr().out)
        assert report == {"incarnation": number + 1, "aside": f"aside-{number}", "voters": [1, 2]}
        start(root, 3, record(1, 5))
    assert [len(segments(folder)) for folder in sorted(root.glob("n3/aside-*"))] == [3, 1]


def test_deleting_the_lock_file_does_not_unlock_the_directory(root):
    with owned(root / "n1"):
        (root / "n1" / LOCK).unlink()
        with pytest.raises(InUse):
            start(root, 1)
