"""A variant is a file, and what it calls correct is the real protocol."""

import importlib
import inspect
from pathlib import Path

import pytest

from orchestrator.verification.variant_docs import bare_source, changes
from paxos import variants
from paxos.protocol import ROLES
from paxos.storage import KEEPING
from paxos.variants import GROUPS, VARIANTS


def test_every_file_is_in_the_gallery_under_its_name() -> None:
    """One that is not listed would never be tried."""
    found = {
        (file.parent.name, file.stem.replace("_", "-")): importlib.import_module(
            f"paxos.variants.{file.parent.name}.{file.stem}"
        ).VARIANT
        for file in Path(variants.__file__).parent.glob("*/[a-z]*.py")
    }
    assert found == {(part, one.name): one for part, group in GROUPS.items() for one in group}


@pytest.mark.parametrize("name", VARIANTS)
def test_what_is_shown_is_the_one_change_that_runs(name: str) -> None:
    """Beside the very method that it overrides, or with a function that repairs it."""
    variant = VARIANTS[name]
    (change,) = changes(variant)
    assert (variant.shown or (None, None)) == (change.correct, change.broken)
    if change.owner is not None:
        assert change.correct is getattr(change.owner.__base__, change.name)
    elif change.broken is not None:
        assert change.broken in variant.repairs


@pytest.mark.parametrize("name", [name for name in VARIANTS if VARIANTS[name].repairs])
def test_a_repair_does_what_the_real_protocol_does(name: str) -> None:
    """Both hand back what they are given without a look at it, or the one calls the other."""
    variant, given = VARIANTS[name], object()
    for broken, repair in variant.repairs.items():
        assert inspect.signature(repair) == inspect.signature(broken)
        if broken is variant.keeping.open:
            arguments = ", ".join(inspect.signature(broken).parameters)
            assert bare_source(repair)[-1] == f"    return open_storage({arguments})"
            assert inspect.getclosurevars(repair).globals == {"open_storage": KEEPING.open}
        elif broken is variant.keeping.copy:
            assert KEEPING.copy is None
            assert repair(None, given, None) is given
        else:
            real = ROLES.recover if broken is variant.roles.recover else ROLES.arrange
            assert repair(given) is real(given)
