"""A backup of several surviving directories has every write that one of them has applied."""

import asyncio
import json
import shutil
from dataclasses import replace
from itertools import combinations

import pytest

from paxos import multi
from paxos.multi.backup_file import read_backup
from paxos.multi.survivors import Survivor
from paxos.multi_protocol.data import unpacked
from paxos.storage import Damaged, ForeignDirectory
from tests.support.multi.library_nodes import Jobs
from tests.support.multi.real_nodes.lost_disks import Cluster
from tests.support.thorough import THOROUGH


class PartitionedCluster(Cluster):
    """A cluster in which the nodes of ``minority`` reach nobody."""

    minority = frozenset()

    def step(self):
        cut_off = {node: self.replicas.pop(node) for node in self.minority & self.replicas.keys()}
        super().step()
        for node, replica in cut_off.items():
            replica.tick(self.now_ms)
            self.sync(node, replica)
        self.replicas |= cut_off

    def sync(self, node, replica):
        self.disks[node].sync(write := replica.to_sync())
        replica.synced(write)

    def stop(self, node, *, is_clean):
        """Stop or kill a node, and return the jobs that a backup with its directory must have."""
        replica = self.replicas[node]
        self.sync(node, replica)
        driver = replica._driver
        if is_clean:
            self.disks[node].sync(driver.last_write())
        if driver._core.marker.unstored_values:
            # It has fetched values from a peer since its last record, so its disk lacks them.
            self.start(node)
            driver = self.replicas[node]._driver
        self.kill(node)
        return jobs_in(json.loads(driver.learner.store.dump()))


@pytest.fixture(autouse=True)
def _without_syncs(monkeypatch):
    for name in ("files.sync_content", "files.sync_names", "backup_writer.sync_content"):
        monkeypatch.setattr(f"paxos.multi.{name}", lambda _: None)


def jobs_in(fields):
    return json.loads(unpacked(fields["machine"]))


def saved(directories, path):
    """Return the last slot and the jobs of a backup."""
    path.unlink(missing_ok=True)
    slot = multi.backup_directory(directories, path, machine=Jobs())
    return slot, jobs_in(read_backup(path, 1 << 20).data)


def run_with_faults(cluster):
    rng = cluster.rng
    cluster.write(1)
    if rng.random() < 0.3:
        cluster.wipe(5)
        cluster.wait_for_vote(5)
    for _ in range(rng.randint(2, 5)):
        leader = cluster.replicas[rng.choice(cluster.nodes)].leader or 1
        cluster.minority = {rng.choice([leader, leader, *cluster.nodes])}
        cluster.loss_rate = rng.choice([0, 0, 0.2])
        if rng.random() < 0.3:
            cluster.start(rng.choice(cluster.nodes))
        for _ in range(rng.randint(1, 4)):
            cluster.start_write(rng.choice(cluster.nodes))
            for _ in range(rng.randrange(4)):
                cluster.start_write(leader)
                cluster.step()
            cluster.run(rng.choice([10, 50, 700]))


def test_backup_has_each_survivors_writes_which_the_highest_slot_does_not(tmp_path):
    def has_all(jobs, nodes):
        return all(jobs[: len(applied[node])] == applied[node] for node in nodes)

    highest_slot_loss_count = 0
    for seed in range(150 if THOROUGH else 20):
        cluster = PartitionedCluster(tmp_path / str(seed), size=5, seed=seed)
        run_with_faults(cluster)
        applied = {n: cluster.stop(n, is_clean=cluster.rng.random() < 0.5) for n in cluster.nodes}
        path = tmp_path / "backup"
        alone = {node: saved(cluster.paths[node], path) for node in cluster.nodes}
        for nodes in [*combinations(cluster.nodes, 2), cluster.nodes]:
            _, jobs = saved([cluster.paths[node] for node in nodes], path)
            assert has_all(jobs, nodes), (seed, nodes)
            assert len(set(jobs)) == len(jobs), (seed, nodes)
            highest_slot_loss_count += not has_all(max(alone[node] for node in nodes)[1], nodes)
        shutil.rmtree(cluster.root)
    assert highest_slot_loss_count


@pytest.mark.parametrize("is_clean", [False, True])
def test_deposed_leaders_proposals_do_not_follow_the_new_leaders_writes(tmp_path, is_clean):
    cluster = PartitionedCluster(tmp_path, size=5)
    cluster.write(1)
    cluster.run(200)
    cluster.minority = {1}
    for _ in range(8):
        cluster.replicas[1].submit(cluster.now_ms, b"never chosen" * 2000)
        cluster.step()
    assert cluster.write(2).status == "ok"
    for node in cluster.nodes:
        cluster.stop(node, is_clean=is_clean)
    first, second, path = cluster.paths[1], cluster.paths[2], tmp_path / "backup"
    assert saved(first, path)[0] > saved(second, path)[0]
    for directories in ([first, second], [second, first]):
        assert saved(directories, path)[1] == ["job0", "job1"]


def test_deposed_leaders_votes_do_not_replace_a_backup_with_a_later_write(tmp_path):
    def write(slot):
        """Write the backup of a member that has met n1, and has applied this slot."""
        source = replace(of_deposed.source, slot=slot)
        path.write_bytes(replace(of_deposed, data={"machine": "[]"}, source=source).encode())

    cluster = PartitionedCluster(tmp_path)
    cluster.write(1)
    cluster.run(200)
    cluster.minority = {1}
    for _ in range(8):
        cluster.replicas[1].submit(cluster.now_ms, b"never chosen" * 2000)
        cluster.step()
    cluster.stop(1, is_clean=True)
    directory, path = cluster.paths[1], tmp_path / "backup"
    chosen_slot = Survivor.read(directory).applied
    assert saved(directory, path)[0] > chosen_slot + 1
    of_deposed = read_backup(path, 1 << 20)

    write(chosen_slot + 1)
    before = path.read_bytes()
    with pytest.raises(FileExistsError):
        multi.backup_directory(directory, path, machine=Jobs())
    assert path.read_bytes() == before

    write(chosen_slot)
    for _ in range(2):
        multi.backup_directory(directory, path, machine=Jobs())
        assert read_backup(path, 1 << 20) == of_deposed


def test_directories_of_different_clusters_are_refused(service):
    async def run():
        async with service.running("old", [1, 2], create=True) as (first, _):
            await service.write(first, "apple")
        (service.folder / "old/n1").rename(service.folder / "lost")
        multi.Disk(service.folder / "old/n1", 1, 3, cluster="old", create=True).close()
        await service.make_backup("pear", cluster="other")

    asyncio.run(run())
    survivor, machine = service.folder / "old/n2", service.machine
    for name in ("old/n1", "other/n1"):
        with pytest.raises(ForeignDirectory):
            multi.backup_directory(
                [survivor, service.folder / name], service.file, machine=machine()
            )
    assert not service.file.exists()
    multi.backup_directory([survivor, service.folder / "lost"], service.file, machine=machine())
    assert asyncio.run(service.words_in(service.file)) == ["apple"]


def test_copies_that_have_both_run_are_refused(tmp_path):
    cluster = PartitionedCluster(tmp_path, size=1)
    cluster.write(1)
    cluster.stop(1, is_clean=True)
    directories = [cluster.paths[1], shutil.copytree(cluster.paths[1], tmp_path / "copy")]
    for directory in directories:
        assert saved(directories, tmp_path / "backup")[1][0] == "job0"
        cluster.start(1, directory)
        cluster.write(1)
        cluster.stop(1, is_clean=True)
    with pytest.raises(ForeignDirectory):
        saved(directories, tmp_path / "backup")


def test_new_disk_adds_nothing_but_a_damaged_one_or_an_empty_list_is_an_error(tmp_path):
    cluster = PartitionedCluster(tmp_path)
    cluster.write(1)
    cluster.wipe(3)
    cluster.kill(*cluster.nodes)
    directories, path = list(cluster.paths.values()), tmp_path / "backup"
    assert saved(directories, path)[1] == ["job0"]
    max(directories[1].glob("segment-*")).write_bytes(b"lost")
    with pytest.raises(Damaged, match="without it"):
        saved(directories, path)
    with pytest.raises(ValueError, match="empty"):
        saved([], path)
