"""Every disk format version and every election has a record, which the other tests open."""

import json
import re
import zipfile

from paxos.simulator.old_elections import EARLIER_ELECTIONS
from paxos.storage.format import NEWEST_VERSION
from tests.released.random_recipes import FILE_NAME
from tests.support.paths import RELEASED, ROOT, released_folders

SEGMENT = "segment-*.jsonl"


def segments(release):
    for path in release.glob(f"disks/**/{SEGMENT}"):
        yield path.read_bytes()
    for archive in release.glob("multi/disks/*.zip"):
        yield from (path.read_bytes() for path in zipfile.Path(archive).glob(f"*/{SEGMENT}"))


def format_versions(release):
    versions = set()
    for segment in segments(release):
        for line in segment.splitlines():
            try:
                record = json.loads(line)["record"]
            except ValueError:
                continue  # A torn record.
            if tag := re.fullmatch(r"acceptor_v(\d+)", record["kind"]):
                versions.add(int(tag[1]))
            elif version := record.get("format", record).get("version"):
                versions.add(version)
    return versions


def test_each_format_version_has_a_disk_of_the_release_that_introduced_it():
    manual = (ROOT / "docs/reference/compatibility.md").read_text(encoding="utf-8")
    rows = re.findall(r"(?m)^\| Disk \| (\d+) \| (\d+\.\d+\.\d+) \|", manual)
    assert [int(version) for version, _ in rows] == list(range(1, NEWEST_VERSION + 1))
    releases = json.loads((RELEASED / "commits.json").read_bytes())
    for version, release in rows:
        # A version of the next release gets its record when that release is made.
        if release in releases:
            assert int(version) in format_versions(RELEASED / release), (version, release)


def test_each_election_has_recipes_links_and_an_export():
    for release in (*EARLIER_ELECTIONS, released_folders()[-1].name):
        for name in (FILE_NAME, "links.json", "scenarios/sandbox.yaml"):
            assert (RELEASED / release / "multi" / name).is_file(), (release, name)
