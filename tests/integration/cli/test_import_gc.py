"""The garbage collector is paused during slow imports, and only then."""

import gc

import pytest

from orchestrator.utils.startup import Loading


def test_collector_resumes_after_the_outermost_block():
    with Loading():
        with Loading():
            assert not gc.isenabled()
        assert not gc.isenabled()
    assert gc.isenabled()


def test_collector_resumes_after_a_failed_import():
    with pytest.raises(ImportError), Loading():
        raise ImportError
    assert gc.isenabled()
