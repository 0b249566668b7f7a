"""The garbage collector is paused during slow imports, and only then."""

import gc
import sys
from types import ModuleType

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


@pytest.mark.parametrize("is_new_module", [False, True])
def test_objects_are_frozen_only_if_a_module_was_imported(monkeypatch, is_new_module):
    """A process that runs many commands must still collect their garbage."""
    freezes = []
    monkeypatch.setattr(gc, "freeze", lambda: freezes.append(True))
    with Loading():
        if is_new_module:
            monkeypatch.setitem(sys.modules, "a_new_module", ModuleType("a_new_module"))
    assert bool(freezes) == is_new_module
