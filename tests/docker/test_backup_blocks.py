"""The manual's shell blocks that back up and restore volumes, pasted as a user pastes them."""

import contextlib

import pytest

from orchestrator.backends.docker.images.builder import NODE_IMAGE
from tests.integration.test_disk_copy_blocks import WITHOUT_THE_COMMAND, blocks_under, paste
from tests.support.docker_lab import PROJECT, lab_that_is_up
from tests.support.thorough import if_thorough

pytestmark = pytest.mark.timeout(600)

# The short list backs up and restores in zsh, a Mac's shell, and checks the refusals in bash.
BASH, ZSH = "bash --norc -i", pytest.param("zsh -f -i", marks=pytest.mark.needs("zsh"))
in_zsh_first = pytest.mark.parametrize("shell", [ZSH, *if_thorough(BASH)])
in_bash_first = pytest.mark.parametrize("shell", [BASH, *if_thorough(ZSH)])

VOLUMES = [f"{PROJECT}-3_n{number}" for number in (1, 2, 3)]
BACKUPS = [f"backup-{volume}" for volume in VOLUMES]
# The page's text, changed for three nodes as the page says.
DEFINITIONS, BACKUP, RESTORE = (
    block.replace("paxos-lab-5_n{1..5}", f"{PROJECT}-3_n{{1..3}}").replace(
        "--world docker", "--world docker --nodes 3"
    )
    for block in blocks_under("how-to/manage-disks-and-voters.md", "Volumes of containers")
)


@pytest.fixture(scope="module")
def stopped_lab(tmp_path_factory):
    """Three volumes on which apple is chosen. Each test leaves them so."""
    with lab_that_is_up(3, tmp_path_factory.mktemp("home")) as lab:
        lab.done("propose", "n1", "apple")
        lab.done("down")
        yield lab


@pytest.fixture
def lab(stopped_lab):
    """The same lab, without a backup before and after the test."""
    remove_backups(stopped_lab)
    yield stopped_lab
    remove_backups(stopped_lab)


def remove_backups(lab):
    for name in volume_names(lab):
        if name.startswith(f"backup-{PROJECT}-3_"):
            lab.api.remove_volume(name)


def volume_names(lab):
    return {volume["Name"] for volume in lab.api.volumes(filters={"name": PROJECT})["Volumes"]}


def learned_values(lab):
    instances = lab.json("state")["instances"]
    return [instance["nodes"]["n1"]["disk"]["learned"]["value"] for instance in instances]


@in_zsh_first
def test_first_backup_is_restored_after_clean_and_over_newer_disks(lab, shell):
    assert paste(shell, DEFINITIONS + BACKUP, lab.home)
    lab.done("clean", "--nodes", "3", "--force")
    assert volume_names(lab) == {*BACKUPS}
    assert paste(shell, DEFINITIONS + RESTORE, lab.home)
    lab.done("up", "--nodes", "3")
    lab.done("propose", "n1", "pear")
    assert not paste(shell, DEFINITIONS + BACKUP, lab.home)
    assert learned_values(lab) == ["apple", "pear"]
    assert paste(shell, DEFINITIONS + RESTORE, lab.home)
    assert learned_values(lab) == ["apple"]


@in_bash_first
def test_wrong_name_or_incomplete_backup_changes_nothing(lab, shell):
    for name in BACKUPS[:2]:
        lab.api.create_volume(name)
    before = volume_names(lab)
    other_protocol = DEFINITIONS.replace("_n{", "_multi-n{")
    too_many = DEFINITIONS.replace("{1..3}", "{3..4}")
    for text in (other_protocol + BACKUP, too_many + BACKUP, DEFINITIONS + RESTORE):
        assert not paste(shell, text, lab.home)
        assert volume_names(lab) == before
    assert learned_values(lab) == ["apple"]


@in_bash_first
def test_missing_image_or_definitions_change_nothing(lab, shell):
    # Other tests need the real image. Without the command, the restore cannot build one.
    without_image = DEFINITIONS.replace(NODE_IMAGE, f"{PROJECT}/absent")
    beginnings = (WITHOUT_THE_COMMAND + without_image, WITHOUT_THE_COMMAND)
    before = volume_names(lab)
    for beginning in beginnings:
        assert not paste(shell, beginning + BACKUP, lab.home)
        assert volume_names(lab) == before
    for name in BACKUPS:
        lab.api.create_volume(name)
    for beginning in beginnings:
        assert not paste(shell, beginning + RESTORE, lab.home)
    assert learned_values(lab) == ["apple"]


@in_bash_first
def test_volume_that_a_container_uses_stops_both_blocks(lab, shell):
    before = volume_names(lab)
    mounts = lab.api.create_host_config(binds=[f"{VOLUMES[-1]}:/state"])
    with contextlib.ExitStack() as cleanup:
        container = lab.api.create_container(NODE_IMAGE, host_config=mounts)
        cleanup.callback(lab.api.remove_container, container)
        assert not paste(shell, DEFINITIONS + BACKUP, lab.home)
        assert volume_names(lab) == before
        for name in BACKUPS:
            lab.api.create_volume(name)
        assert not paste(shell, DEFINITIONS + RESTORE, lab.home)
    assert learned_values(lab) == ["apple"]


@in_bash_first
def test_copy_that_failed_is_not_left_as_a_backup(lab, shell):
    before = volume_names(lab)
    failing_copy = DEFINITIONS.replace("/states/n1/. ", "/states/n1/. /absent ")
    assert not paste(shell, failing_copy + BACKUP, lab.home)
    assert volume_names(lab) == before
