"""The cache of parsed scenarios saves time, and never changes what is read."""

import shutil

import pytest

from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_with_data


@pytest.fixture
def bundled(tmp_path, monkeypatch):
    monkeypatch.setattr("orchestrator.scenarios.cache.FOLDER", tmp_path)
    monkeypatch.setattr("orchestrator.scenarios.cache._CACHE", tmp_path / "cache")
    return shutil.copy(FOLDER / "partition.yaml", tmp_path / "partition.yaml")


def test_second_read_parses_no_yaml(bundled, monkeypatch):
    first = read_with_data(bundled)
    monkeypatch.delattr("orchestrator.scenarios.yaml_parser.Document")
    assert read_with_data(bundled) == first


def test_edit_takes_effect_at_once(bundled):
    read_with_data(bundled)
    bundled.write_text(bundled.read_text().replace("apple", "mango"))
    assert "mango" in str(read_with_data(bundled)[1])


@pytest.mark.parametrize("rest", ["", '{"title": ', '{"unknown": 1}', "\xff"])
def test_damaged_entry_is_ignored(bundled, tmp_path, rest):
    first = read_with_data(bundled)
    (entry,) = (tmp_path / "cache").iterdir()
    entry.write_text(entry.read_text().splitlines(keepends=True)[0] + rest)
    assert read_with_data(bundled) == first


def test_cache_that_cannot_be_written_is_no_error(bundled, tmp_path):
    (tmp_path / "cache").touch()
    assert read_with_data(bundled)[0].name == "partition"


def test_other_files_are_not_cached(bundled, tmp_path, tmp_path_factory):
    read_with_data(shutil.copy(bundled, tmp_path_factory.mktemp("own") / "mine.yaml"))
    assert not (tmp_path / "cache").exists()
