"""Generator and checker for the stubs that are compiled from ``proto/``.

    python -m node.wire.generate           write the stubs
    python -m node.wire.generate --check   list outdated stubs and exit 1 if there are any

Requires grpcio-tools and mypy-protobuf, which are development dependencies. protoc
names a Python module after the path of its ``.proto`` file, not its package, so the
output lands in this package without post-processing.
"""

import os
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
HERE = Path(__file__).resolve().parent
PATTERN = "*_pb2*"


def generate(target: Path) -> None:
    """Write all stubs to ``node/wire/`` under ``target``."""
    from grpc_tools import protoc  # noqa: PLC0415 - a development dependency

    # protoc finds its plugins on PATH. Put those of this interpreter first.
    os.environ["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    sources = sorted((ROOT / "proto").rglob("*.proto"))
    status = protoc.main(
        [
            "protoc",
            f"--proto_path={ROOT / 'proto'}",
            f"--python_out={target}",
            f"--grpc_python_out={target}",
            f"--mypy_out=quiet:{target}",
            f"--mypy_grpc_out=quiet:{target}",
            *(str(source) for source in sources),
        ]
    )
    if status != 0:
        raise SystemExit(f"protoc failed with exit code {status}")


def _stubs(folder: Path) -> list[Path]:
    """List the generated files. A copy such as ``paxos_pb2.py.bak`` is not one of them."""
    endings = ("_pb2.py", "_pb2.pyi", "_pb2_grpc.py", "_pb2_grpc.pyi")
    return [path for path in folder.glob(PATTERN) if path.name.endswith(endings)]


def differing() -> list[str]:
    """Return the names of stubs that are missing, obsolete or out of date."""
    with tempfile.TemporaryDirectory() as folder:
        generate(Path(folder))
        fresh = {
            path.name: path.read_bytes() for path in (Path(folder) / "node" / "wire").glob(PATTERN)
        }
    committed = {path.name: path.read_bytes() for path in _stubs(HERE)}
    return sorted(
        name for name in fresh.keys() | committed.keys() if fresh.get(name) != committed.get(name)
    )


def main(arguments: list[str]) -> int:
    """Run the command and return its exit code."""
    if arguments == ["--check"]:
        names = differing()
        for name in names:
            print(f"node/wire/{name} is out of date: run make stubs")  # noqa: T201 - CLI output
        return 1 if names else 0
    if arguments:
        print("usage: python -m node.wire.generate [--check]", file=sys.stderr)  # noqa: T201 - CLI output
        return 2
    for path in _stubs(HERE):
        path.unlink()
    generate(ROOT)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
