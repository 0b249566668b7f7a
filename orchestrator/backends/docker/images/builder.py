"""Building of the node images, which also works without access to a registry.

The Dockerfile is written for the official Python image. If that cannot be pulled,
:mod:`fallback_base` builds a base image. The host's pip then downloads the wheels in advance, so
that the build needs no network. The wheels are also downloaded on the host if a build on the
official image cannot reach the package index.

This module uses the ``docker`` command instead of the SDK, so that a user can read and repeat
what it runs.
"""

import contextlib
import hashlib
import importlib.util
import os
import platform
import selectors
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from orchestrator.backends.docker.images.commands import MAKE_LIMIT_S, ImageError, Say, run
from orchestrator.backends.docker.images.fallback_base import (
    BASE_IMAGE,
    BASE_IMAGE_VARIABLE,
    find_obstacle,
    make_base_image,
)
from orchestrator.backends.docker.images.lock_file import requirements_for
from orchestrator.backends.docker.images.progress import communicate
from orchestrator.backends.docker.images.sources import (
    CHECKSUMS_FILE,
    SOURCES_LABEL,
    matches_checksums,
    sources_digest,
)
from orchestrator.backends.docker.names import LAB_IMAGE, LAB_LABEL
from orchestrator.utils.option_hints import local_processes
from orchestrator.utils.own_files import delete_files

OFFICIAL_IMAGE: Final = "python:3.14-slim-trixie"
NODE_IMAGE: Final = "paxos-lab/node:latest"
UNSAFE_IMAGE: Final = "paxos-lab/node:unsafe"

IMAGE_OF_TARGET: Final = {"node": NODE_IMAGE, "unsafe": UNSAFE_IMAGE}
"""The image name for each build target of the Dockerfile."""

# `docker pull` prints its first line when the registry answers.
REGISTRY_ANSWER_LIMIT_S: Final = 20.0
PULL_LIMIT_S: Final = 600.0
BUILD_LIMIT_S: Final = 900.0
DOWNLOAD_LIMIT_S: Final = 600.0
_LEFTOVER_PASS_COUNT: Final = 200
"""Each pass removes at least one leftover from each chain. A build leaves one for each step."""

# Fragments of a failed pull's last line, with advice for each.
_PULL_HINTS: Final = {
    "toomanyrequests": "run `docker login` to raise the registry's rate limit, or wait",
    "docker-credential-": "install that helper, or remove its name from ~/.docker/config.json",
    "x509": "let the engine trust the certificate of your proxy or registry",
}

_STAMP: Final = ".filled-from"
_DOWNLOADED: Final = ".downloaded"
"""Lists the wheels that the lab put into the wheelhouse. The user may have added others."""


def base_image(say: Say) -> str:
    """Choose the base image, and pull or build it if it is missing.

    An existing image is not pulled again, because every start would then wait for a timeout if the
    registry is unreachable.

    Returns:
        The value for the Dockerfile's ``BASE_IMAGE``.

    Raises:
        ImageError: The image could be neither pulled nor built.
    """
    custom_base = os.environ.get(BASE_IMAGE_VARIABLE)
    if custom_base:
        return custom_base
    for image in (OFFICIAL_IMAGE, BASE_IMAGE):
        if has_image(image):
            return image
    say(f"pulling {OFFICIAL_IMAGE}")
    refusal = pull(OFFICIAL_IMAGE, say)
    if refusal is None:
        return OFFICIAL_IMAGE
    if obstacle := find_obstacle():
        hints = [hint for text, hint in _PULL_HINTS.items() if text in refusal]
        remedies = "; or ".join([*hints, obstacle.remedy])
        raise ImageError(
            f"{OFFICIAL_IMAGE} can't be pulled: {refusal}\n"
            f"A base image can't be built either: {obstacle.reason}\nTo fix it: {remedies}"
        )
    say(f"it can't be pulled ({refusal}), so a base image is built")
    make_base_image(say)
    return BASE_IMAGE


def has_image(image: str) -> bool:
    """Return whether the engine has ``image``."""
    return image_id(image) is not None


def image_id(image: str) -> str | None:
    """Return the ID of ``image``, or ``None`` if the engine does not have it."""
    command = ["docker", "image", "inspect", "--format={{.Id}}", image]
    result = run(command, check=False)
    return result.stdout.strip() if result.returncode == 0 else None


def pull(image: str, say: Say | None = None) -> str | None:
    """Pull ``image``; give up early on a registry that does not answer.

    Returns:
        ``None`` on success, and otherwise the reason, which is usually the last line of
        the pull's error output.
    """
    with tempfile.TemporaryFile() as stderr:
        process = subprocess.Popen(
            ["docker", "pull", image],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=stderr,
        )
        try:
            with selectors.DefaultSelector() as selector:
                assert process.stdout is not None, "the pull must be started with its output piped"
                selector.register(process.stdout, selectors.EVENT_READ)
                if not selector.select(REGISTRY_ANSWER_LIMIT_S):
                    return f"no registry answered within {REGISTRY_ANSWER_LIMIT_S:g} s"
            communicate(process, PULL_LIMIT_S, say)
        except subprocess.TimeoutExpired:
            return f"the pull did not finish within {PULL_LIMIT_S:g} s"
        finally:
            process.kill()
            process.communicate()
        if process.returncode == 0:
            return None
        stderr.seek(0)
        lines = stderr.read().decode("utf-8", errors="replace").strip().splitlines()
    return lines[-1] if lines else f"'docker pull' exited with code {process.returncode}"


def fill_wheelhouse(root: Path, base: str, say: Say) -> None:
    """Download the wheels that an image build installs, and verify their hashes.

    A wheelhouse that was filled for the same lock file, Python and CPU is reused, so that a second
    build needs no network.

    Args:
        root: The project directory, which contains ``node/requirements.txt``.
        base: The base image, whose Python the wheels must fit.

    Raises:
        ImageError: pip could not fetch a wheel.
    """
    wheelhouse = root / "wheelhouse"
    lock = root / "node" / "requirements.txt"
    if _is_filled(root, base):
        return
    python, machine = _python_version(base), _engine_machine()
    empty_wheelhouse(root)
    users_wheels = _wheels(wheelhouse)
    say("fetching the wheels for the image")
    platforms = [f"--platform=manylinux_2_{minor}_{machine}" for minor in (17, 28, 34)]
    with _pip() as pip, tempfile.TemporaryDirectory(prefix="paxos-lab-lock-") as folder:
        wanted = Path(folder, lock.name)
        entries = requirements_for(lock.read_text(encoding="utf-8"), python, machine)
        wanted.write_text(entries, encoding="utf-8")
        run(
            [
                *pip,
                "download",
                "--disable-pip-version-check",
                "--require-hashes",
                "--no-deps",
                "--only-binary=:all:",
                "--implementation=cp",
                f"--python-version={python}",
                f"--platform=manylinux2014_{machine}",
                *platforms,
                f"--dest={wheelhouse}",
                f"--requirement={wanted}",
            ],
            limit_s=DOWNLOAD_LIMIT_S,
            say=say,
        )
    downloaded = sorted(_wheels(wheelhouse) - users_wheels)
    (wheelhouse / _DOWNLOADED).write_text("\n".join(downloaded), encoding="utf-8")
    (wheelhouse / _STAMP).write_text(_cache_key(root, python, machine), encoding="utf-8")


@contextlib.contextmanager
def _pip() -> Iterator[list[str]]:
    """Yield a command prefix that runs pip, from a temporary environment if necessary.

    Environments created by uv have no pip.

    Raises:
        ImageError: this Python has no pip and cannot create an environment with one.
    """
    if importlib.util.find_spec("pip") is not None:
        yield [sys.executable, "-m", "pip"]
        return
    with tempfile.TemporaryDirectory(prefix="paxos-lab-pip-") as folder:
        try:
            run([sys.executable, "-m", "venv", folder], limit_s=MAKE_LIMIT_S)
        except ImageError as error:
            raise ImageError(
                f"{sys.executable} has no pip to fetch the image's packages, and can't create "
                "one: install its modules venv and ensurepip (on Debian 'apt-get install "
                f"python3-venv'), or use {local_processes()}"
            ) from error
        yield [str(Path(folder, "bin", "python")), "-m", "pip"]


def _cache_key(root: Path, python: str, machine: str) -> str:
    """Return the wheelhouse's cache key: the lock file's hash, the Python version and the CPU."""
    lock = (root / "node" / "requirements.txt").read_bytes()
    return f"{hashlib.sha256(lock).hexdigest()} {python} {machine}\n"


def _is_filled(root: Path, base: str) -> bool:
    stamp = root / "wheelhouse" / _STAMP
    if not stamp.is_file():
        return False
    key = _cache_key(root, _python_version(base), _engine_machine())
    return stamp.read_text(encoding="utf-8") == key


def _wheels(wheelhouse: Path) -> set[str]:
    return {wheel.name for wheel in wheelhouse.glob("*.whl")}


def _downloaded_wheels(wheelhouse: Path) -> list[str]:
    listing = wheelhouse / _DOWNLOADED
    return listing.read_text(encoding="utf-8").splitlines() if listing.is_file() else []


def empty_wheelhouse(root: Path) -> None:
    """Delete the wheels that the lab downloaded into the wheelhouse."""
    wheelhouse = root / "wheelhouse"
    delete_files(wheelhouse, [_STAMP, *_downloaded_wheels(wheelhouse), _DOWNLOADED])


def build_images(root: Path, say: Say, targets: Sequence[str] = ("node",)) -> bool:
    """Build the node images that are missing, or whose sources or base image have changed.

    An image that is up to date is left alone. In the containerd image store even a fully cached
    build can give it a new ID, and Compose would then replace all containers.

    Args:
        root: The project directory, which contains the Dockerfile.
        targets: Keys of :data:`IMAGE_OF_TARGET`.

    Returns:
        Whether any image was built.

    Raises:
        ImageError: The base image or the wheels are not available, or the build failed.
    """
    targets = [t for t in targets if not _is_current_compose_build(root, IMAGE_OF_TARGET[t])]
    if not targets:
        return False
    base = base_image(say)
    digest = sources_digest(root, image_id(base) or base)
    outdated = [target for target in targets if _built_from(IMAGE_OF_TARGET[target]) != digest]
    if not outdated:
        return False
    if base != OFFICIAL_IMAGE:
        fill_wheelhouse(root, base, say)
    elif not _is_filled(root, base):
        # The build would otherwise use the wheels of an older lock file or another Python.
        empty_wheelhouse(root)
        if _wheels(root / "wheelhouse"):
            # The user's wheels make the build offline, so the missing ones must be added.
            fill_wheelhouse(root, base, say)
    flags, variables = _builder_options()
    for target in outdated:
        image = IMAGE_OF_TARGET[target]
        before = image_id(image)
        say(f"building {image} on {base}")
        command = ["docker", "build", "--force-rm", f"--target={target}", *flags]
        command += [f"--label={SOURCES_LABEL}={digest}"]
        command += [f"--build-arg=BASE_IMAGE={base}", f"--tag={image}", str(root)]
        _build(root, base, command, variables, say)
        if before is not None and before != image_id(image) and not _has_tag(before):
            # This fails while a container uses the old image. `make clean` removes such leftovers.
            run(["docker", "image", "rm", before], check=False)
    return True


def _has_tag(image: str) -> bool:
    """Return whether an image has a name, as after a user's `docker tag`."""
    command = ["docker", "image", "inspect", "--format={{range .RepoTags}}{{.}}{{end}}", image]
    return bool(run(command, check=False).stdout.strip())


def _built_from(image: str) -> str:
    """Return the digest of the sources that ``image`` was built from, or "" if it is unknown."""
    label = f'--format={{{{index .Config.Labels "{SOURCES_LABEL}"}}}}'
    return run(["docker", "image", "inspect", label, image], check=False).stdout.strip()


def _is_current_compose_build(root: Path, image: str) -> bool:
    """Return whether ``image`` is up to date but has no digest label, as when Compose built it."""
    if _built_from(image) or not has_image(image):
        return False
    read = ["docker", "run", "--rm", "--network=none", "--entrypoint=cat", image, CHECKSUMS_FILE]
    named_base = os.environ.get(BASE_IMAGE_VARIABLE) or None
    return matches_checksums(root, run(read, check=False).stdout, named_base)


def _builder_options() -> tuple[list[str], dict[str, str]]:
    """Return the flags and environment variables for a local image without attestations."""
    components = ["docker", "version", "--format={{json .Server.Components}}"]
    if "Podman" in run(components, check=False).stdout:
        # Use Podman's own builder. buildx would start BuildKit in a container, which needs a
        # registry and cannot see the engine's base image.
        return [], {"DOCKER_BUILDKIT": "0"}
    # Without --load, some builders keep the image only in their cache. The legacy builder rejects
    # the flag, so check for it first.
    can_load = "--load" in run(["docker", "build", "--help"], check=False).stdout
    # An attestation contains the time of the build, so it would change the image's ID.
    return ["--load"] if can_load else [], {"BUILDX_NO_DEFAULT_ATTESTATIONS": "1"}


def _build(
    root: Path, base: str, command: Sequence[str], variables: Mapping[str, str], say: Say
) -> None:
    """Run the build. If pip fails inside it, download the wheels on the host and retry."""
    try:
        run(command, limit_s=BUILD_LIMIT_S, variables=variables, say=say)
    except ImageError as error:
        if "pip install" not in str(error) or _is_filled(root, base):
            raise
        say("the build could not fetch its packages; fetching them on the host")
        try:
            fill_wheelhouse(root, base, say)
        except ImageError as second:
            raise ImageError(f"{error}\nFetching them on the host failed too: {second}") from second
        run(command, limit_s=BUILD_LIMIT_S, variables=variables, say=say)


def remove_images() -> None:
    """Remove the images of the nodes and of the ``lab`` service, and their build leftovers.

    The base image is kept, because it is slow to build and holds no data from runs.
    """
    for image in (*IMAGE_OF_TARGET.values(), LAB_IMAGE):
        if has_image(image):
            run(["docker", "image", "rm", image], check=False)
    # The containerd image store lists a leftover's parent only once the leftover is removed.
    tried: list[str] = []
    for _ in range(_LEFTOVER_PASS_COUNT):
        leftovers = build_leftovers()
        if set(leftovers) <= set(tried):
            return
        run(["docker", "image", "rm", *leftovers], limit_s=MAKE_LIMIT_S, check=False)
        tried = leftovers


def build_leftovers() -> list[str]:
    """Return the IDs of the unnamed images that earlier builds have left."""
    listing = ["docker", "image", "ls", "--quiet", "--filter=dangling=true"]

    def with_label(label: str) -> set[str]:
        return set(run([*listing, f"--filter=label={label}"], check=False).stdout.split())

    # Only containers get these labels, so an image that has one comes from `docker commit`.
    committed = map(with_label, ("lab.paxos.nodes", LAB_LABEL, "lab.paxos.try.process"))
    return sorted(with_label("lab.paxos=1").difference(*committed))


def _python_version(image: str) -> str:
    """Return the version of an image's Python, such as ``3.14``. A missing image is pulled."""
    program = "import sysconfig; print(sysconfig.get_python_version())"
    command = ["docker", "run", "--rm", "--network=none", "--entrypoint=python", image]
    return run([*command, "-c", program], limit_s=PULL_LIMIT_S).stdout.strip()


def _engine_machine() -> str:
    """Return the engine's CPU architecture, spelled as in a wheel's file name."""
    command = ["docker", "version", "--format", "{{.Server.Arch}}"]
    answer = run(command, check=False).stdout.strip()
    machine = answer or platform.machine().lower()
    return {"amd64": "x86_64", "arm64": "aarch64"}.get(machine, machine)
