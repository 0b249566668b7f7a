"""The names of ``paxos.multi``. ``test_installation.py`` runs the scripts in its guide."""

import inspect
import re
import sys
from typing import Protocol

import pytest

from paxos import multi
from tests.support.library_scripts import DOCUMENT, SERVICE_GUIDE, printed


def test_public_members_are_documented_and_name_no_private_type():
    assert {"Node", "World", "Replica"} <= {*multi.__all__} <= {*dir(multi)}
    public = re.compile(rf"paxos[\w.]+\.(Conditions|Verdict|{'|'.join(multi.__all__)})\b")
    assert "`verify_machine(factory, commands)`" in DOCUMENT
    assert "`backup_directory(directory, path, *, machine=None, trust_restore=False)`" in DOCUMENT
    for name in {*multi.__all__} - {"VARIANTS", "backup_directory", "verify_machine"}:
        kind = getattr(multi, name)
        assert kind.__bases__ in {(object,), (Protocol,), (RuntimeError,)}
        members = {key: value for key, value in vars(kind).items() if not key.startswith("_")}
        for key, member in {name: kind, **members}.items():
            assert re.search(rf"`{key}\b", DOCUMENT), key
            if callable(member) and member is not multi.MachineError:
                other_types = public.sub("", str(inspect.signature(member)))
                assert not re.search(r"paxos\.|\._", other_types), key


def test_replica_loads_no_checker_simulator_or_network(root):
    loaded = printed(root, sys.executable, "-c", "import sys, paxos.multi; print(*sys.modules)")
    assert not re.search(r"paxos\.(checker|simulator|multi\.node)", loaded)


def test_only_the_node_imports_networking(root):
    networking = re.compile(
        r"(?m)^\s*(from|import) (asyncio|socket|paxos.multi.(node|network.tcp))\b"
    )
    files = (root / "paxos").rglob("*.py")
    importers = {path for path in files if networking.search(path.read_text(encoding="utf-8"))}
    names = (
        "__init__",
        "copy_detection/presence",
        "copy_detection/start_check",
        "network/addresses",
        "network/connection",
        "network/tcp",
        "node",
        "worker",
    )
    assert importers == {root / f"paxos/multi/{name}.py" for name in names}


@pytest.mark.parametrize("name", ["lin_kv_node.py", "bank.py", "tickets.py"])
def test_example_imports_only_the_public_package(root, name):
    source = (root / "examples" / name).read_text(encoding="utf-8")
    imports = set(re.findall(r"(?m)^(?:from|import) paxos.*", source))
    errors = {f"from paxos.storage import {error}" for error in ("NotFormatted", "StorageError")}
    assert imports - errors == {"from paxos import multi"}


def test_guide_shows_the_class_of_its_example(root):
    (shown,) = re.findall(r"(?s)```python\n(.*?)```", SERVICE_GUIDE)
    assert f"\n\n{shown}\n\n" in (root / "examples/tickets.py").read_text(encoding="utf-8")
