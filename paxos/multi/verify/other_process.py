"""A run of a sample in a new process, which has another hash seed, clock and time zone.

``multiprocessing`` would run the caller's script again even if the machine is defined elsewhere, and
cannot find a test file that pytest has imported by its path.
"""

import gc
import os
import pickle
import subprocess
import sys
from importlib import import_module
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from tempfile import TemporaryDirectory
from types import FunctionType
from typing import Any, Final

from paxos.multi.verify.clocks import advance_clocks
from paxos.multi.verify.sample import Factory, Sample

_START: Final = f"""
import sys
folder, *sys.path = sys.argv[1:]
del sys.argv[1:]
from {__name__} import run_sample
run_sample(folder)
"""
_TIME_ZONE: Final = "XXX-23:17"
"""A POSIX time zone that is ahead of every real one."""
_NOT_IMPORTABLE: Final = (
    "another process must be able to import the factory. Define it at the top level of a file, and "
    "give it only plain values as arguments, with functools.partial. If that file is a script, call "
    'verify_machine under `if __name__ == "__main__":`'
)
_NOT_RUNNABLE: Final = (
    "the factory must work in a second process, and the machine must neither exit nor wait for "
    "anything outside it, such as a lock, a file or the clock"
)
_PLACE: Final = "in another process with a later clock"
_DEPENDS_ON_PROCESS: Final = (
    "apply depends on the order of a set, on hash() or id(), on the clock or the time zone, or on "
    "state outside the machine"
)

_is_other_process = False


def check_importable(factory: Factory) -> None:
    """Raise ``ValueError`` if another process clearly cannot get the factory."""
    try:
        pickle.dumps(factory)
    except (pickle.PicklingError, AttributeError, TypeError) as error:
        raise ValueError(
            f"the factory or one of its arguments cannot be pickled ({error}); {_NOT_IMPORTABLE}"
        ) from error
    if _is_other_process:
        raise ValueError("verify_machine was called while the factory's file was being imported")


def check_in_other_process(sample: Sample, hash_seed: int, timeout_s: float) -> None:
    """Raise ``AssertionError`` if a new process gets other results."""
    name = getattr(sample.factory, "func", sample.factory).__module__
    module = sys.modules.get(name)
    package = getattr(module, "__package__", None)
    file = getattr(module, "__file__", None)
    with TemporaryDirectory() as folder:
        Path(folder, "module").write_bytes(pickle.dumps((name, package, file)))
        Path(folder, "sample").write_bytes(pickle.dumps(sample))
        process = _run_process(folder, hash_seed, timeout_s)
        report = Path(folder, "report")
        if not report.exists():
            output = process.stderr.decode(errors="replace")[-1000:]
            raise ValueError(
                f"{_advice(folder)}. The other process ended with code {process.returncode}:\n{output}"
            )
        if mistake := _read(report):
            raise AssertionError(mistake)


def _run_process(
    folder: str, hash_seed: int, timeout_s: float
) -> subprocess.CompletedProcess[bytes]:
    try:
        return subprocess.run(
            [sys.executable, "-c", _START, folder, *map(str, sys.path)],
            env=os.environ | {"PYTHONHASHSEED": str(hash_seed), "TZ": _TIME_ZONE},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=timeout_s,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise ValueError(
            f"{_advice(folder)}. The other process did not end in {timeout_s:.0f} s"
        ) from None


def _advice(folder: str) -> str:
    """Return the advice for a process that wrote no report, according to how far it came."""
    return _NOT_RUNNABLE if Path(folder, "imported").exists() else _NOT_IMPORTABLE


def _read(path: Path) -> Any:
    return pickle.loads(path.read_bytes())  # noqa: S301 - only the two processes can write there


def run_sample(folder: str) -> None:
    """In the new process, run the sample in a folder, and write the first mistake to its report."""
    global _is_other_process  # noqa: PLW0603
    _is_other_process = True
    # This comes first, because the machine's file may use `from time import time`.
    advance_clocks()
    _import(*_read(Path(folder, "module")))
    sample: Sample = _read(Path(folder, "sample"))
    Path(folder, "imported").touch()
    mistake = ""
    try:
        sample.check_new_machine(_PLACE, _DEPENDS_ON_PROCESS)
        sample.check_restarts(f" {_PLACE}", _DEPENDS_ON_PROCESS)
        sample.check_that_nodes_start()
    except AssertionError as error:
        mistake = str(error)
    Path(folder, "report").write_bytes(pickle.dumps(mistake))


def _import(name: str, package: str | None, file: str | None) -> None:
    """Import the factory's module by its name, or else from its file."""
    if name == "__main__":
        _import_main(package, file)
        return
    try:
        import_module(name)
    except ImportError:
        _import_file(file, name)


def _import_main(package: str | None, file: str | None) -> None:
    """Import a script under another name, so that it skips ``if __name__ == "__main__":``."""
    alias = f"{package}.__machine__" if package else "__machine__"
    _import_file(file, alias, "__main__")
    # A result may hold the name of a class's module, as a pickle does.
    for item in gc.get_objects():
        if issubclass(type(item), type | FunctionType) and getattr(item, "__module__", "") == alias:
            item.__module__ = "__main__"
    sys.modules[alias].__name__ = "__main__"


def _import_file(file: str | None, *names: str) -> None:
    spec = file and spec_from_file_location(names[0], file)
    if not spec or spec.loader is None:
        raise ImportError(f"the module {names[-1]} has no file")
    module = module_from_spec(spec)
    sys.modules.update(dict.fromkeys(names, module))
    spec.loader.exec_module(module)
