"""The base image for a machine without a registry: Debian's packages and the host's Python."""

import platform
import re
import shlex
import shutil
import sys
import sysconfig
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from orchestrator.backends.docker.images import host_python
from orchestrator.backends.docker.images.commands import MAKE_LIMIT_S, ImageError, Say, run
from orchestrator.utils.option_hints import local_processes

BASE_IMAGE: Final = f"paxos-lab/base:python{sysconfig.get_python_version()}"
"""The tag names the Python, so that an image with an earlier one is not used after an upgrade."""

BASE_IMAGE_VARIABLE: Final = "PAXOS_LAB_BASE_IMAGE"
"""The environment variable that names another image to build on."""

DEFAULT_SUITE: Final = "trixie"
"""The Debian release of the base image on a host that does not run Debian."""

# The packages are only unpacked, not installed. A dependency is listed only if no other package
# declares it: grpc's wheel links against libstdc++6, and a shell, pip and the health
# check need the rest.
PACKAGES: Final = (
    "base-files",
    "base-passwd",
    "bash",
    "ca-certificates",
    "coreutils",
    "dash",
    "debianutils",
    "findutils",
    "grep",
    "libc-bin",
    "libgcc-s1",
    "libstdc++6",
    "login",
    "media-types",
    "netbase",
    "passwd",
    "sed",
    "tzdata",
)

# A replacement for the packages' install scripts. Debian's libraries come before the copied ones.
FINISH: Final = rf"""
set -eu
root=$1
cp "$root/usr/share/base-passwd/passwd.master" "$root/etc/passwd"
cp "$root/usr/share/base-passwd/group.master" "$root/etc/group"
sed 's/:.*/:*:19000:0:99999:7:::/' "$root/etc/passwd" > "$root/etc/shadow"
chmod 640 "$root/etc/shadow"
echo /{host_python.PREFIX}/lib >> "$root/etc/ld.so.conf"
chroot "$root" /sbin/ldconfig
cat "$root"/usr/share/ca-certificates/mozilla/*.crt \
  > "$root/etc/ssl/certs/ca-certificates.crt"
rm -rf "$root"/usr/share/doc "$root"/usr/share/man "$root"/usr/share/locale
"""

# The virtual environment in /usr/local gives `python` and `pip` the same paths as in the official
# image. The imports check the modules that need shared libraries.
SET_UP_PYTHON: Final = (
    f'chroot "$1" /usr/bin/env -i /{host_python.PREFIX}/bin/python3 -c '
    """'import ctypes, ssl, venv, zlib; venv.main(["/usr/local"])'"""
)


@dataclass(frozen=True, slots=True)
class BuildObstacle:
    """The reason why this host cannot build the base image, and what the user can do."""

    reason: str
    remedy: str


def find_obstacle() -> BuildObstacle | None:
    """Return what prevents a build of the base image, as far as that is known in advance."""
    if sys.platform != "linux":
        return BuildObstacle(
            "it gets a copy of this Python, which is not built for Linux", _no_build()
        )
    if shutil.which("mmdebstrap") is None:
        install = "run 'apt-get install mmdebstrap', or " if shutil.which("apt-get") else ""
        return BuildObstacle("it needs mmdebstrap, which is not installed", install + _no_build())
    if sysconfig.get_config_var("Py_GIL_DISABLED"):
        return BuildObstacle("the nodes' wheels do not fit a free-threaded Python", _other_python())
    return None


def _no_build() -> str:
    return (
        f"set {BASE_IMAGE_VARIABLE} to an image with Python 3.14 or newer, "
        f"or use {local_processes()}"
    )


def _other_python() -> str:
    return (
        "install Paxos Lab with a standard Python from uv or conda-forge (in a clone, delete .venv "
        f"and give make PYTHON=/path/to/python3); or {_no_build()}"
    )


def make_base_image(say: Say) -> None:
    """Build the base image and import it into the engine.

    mmdebstrap unpacks the packages without running their scripts, which needs neither root nor
    a container. :data:`FINISH` then does the few things that the scripts would have done. The
    packages come from the machine's own apt sources if these carry the release, and otherwise
    from mmdebstrap's default mirror.

    Raises:
        ImageError: mmdebstrap is missing or failed, this Python is unsuitable, or the engine
            refused.
    """
    if obstacle := find_obstacle():
        raise ImageError(
            f"the base image can't be built: {obstacle.reason}\nTo fix it: {obstacle.remedy}"
        )
    suite = debian_suite()
    say(f"unpacking Debian {suite} and Python {platform.python_version()}, about 20 seconds")
    with tempfile.TemporaryDirectory(prefix="paxos-lab-base-") as folder:
        archive = Path(folder, "base.tar")
        _write_root_file_system(archive, suite, say)
        run(
            [
                "docker",
                "import",
                "--change=ENV PATH=/usr/local/bin:/usr/bin:/bin LANG=C.UTF-8",
                # The copy would look for certificates where the host keeps them.
                "--change=ENV SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt",
                '--change=CMD ["python"]',
                "--change=LABEL lab.paxos=1",
                str(archive),
                BASE_IMAGE,
            ],
            limit_s=MAKE_LIMIT_S,
        )
    run(["docker", "run", "--rm", "--network=none", BASE_IMAGE, "python", "-m", "pip", "--version"])
    say(f"{BASE_IMAGE} is ready")


def _write_root_file_system(archive: Path, suite: str, say: Say) -> None:
    """Write the image's files to ``archive``. Its folder also gets mmdebstrap's input files."""
    python = archive.with_name("python.tar")
    try:
        host_python.write_archive(python)
    except OSError as error:
        raise ImageError(
            f"the Python in {sys.base_prefix} can't be copied into the base image: {error}\n"
            f"To fix it: repair that, or {_other_python()}"
        ) from error
    mirrors: list[str] = []
    for name, text in own_apt_sources(Path("/etc/apt"), suite).items():
        file = archive.with_name(name)
        file.write_text(text, encoding="utf-8")
        mirrors.append(str(file))
    command = [
        "mmdebstrap",
        "--variant=extract",
        f"--include={','.join(PACKAGES)}",
        "--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr",
        f"--extract-hook=tar-in {shlex.quote(str(python))} /",
        f"--extract-hook={FINISH}",
        f"--extract-hook={SET_UP_PYTHON}",
        "--format=tar",
    ]
    try:
        run([*command, suite, str(archive), *mirrors], limit_s=MAKE_LIMIT_S, say=say)
    except ImageError as error:
        if f"command failed: {SET_UP_PYTHON}" not in str(error):
            raise
        raise ImageError(
            f"{error}\nA copy of the Python in {sys.base_prefix} does not work on Debian {suite}.\n"
            f"To fix it: {_other_python()}"
        ) from error


def debian_suite() -> str:
    """Return the base image's Debian release.

    On Debian it is the host's own, which the host's Python runs on and its apt sources carry.
    """
    try:
        system = platform.freedesktop_os_release()
    except OSError:
        return DEFAULT_SUITE
    is_debian = system["ID"] == "debian"
    return system.get("VERSION_CODENAME", DEFAULT_SUITE) if is_debian else DEFAULT_SUITE


def own_apt_sources(folder: Path, suite: str) -> dict[str, str]:
    """Return the machine's apt sources for a Debian release.

    Other entries, such as a vendor's repository or another release, are left out. They are not
    needed, and may be signed by keys that the new root file system does not have.

    Args:
        folder: The apt configuration directory, normally ``/etc/apt``.

    Returns:
        A map from the name of each sources file to its text. The name's suffix tells apt the
        format. The map is empty if the machine has no source for that release.
    """
    suites = {suite, f"{suite}-updates", f"{suite}-security"}
    stanzas: list[str] = []
    lines: list[str] = []
    files = [folder / "sources.list", *sorted((folder / "sources.list.d").glob("*"))]
    for file in files:
        if not file.is_file():
            continue
        text = file.read_text(encoding="utf-8", errors="replace")
        if file.suffix == ".sources":
            stanzas += _stanzas_of(suites, text)
        elif file.suffix == ".list":
            lines += _lines_of(suites, text)
    texts = {"own.sources": "\n\n".join(stanzas), "own.list": "\n".join(lines)}
    return {name: text + "\n" for name, text in texts.items() if text}


def _stanzas_of(suites: set[str], text: str) -> Iterator[str]:
    """Yield the stanzas of a deb822 sources file that name one of the suites."""
    for stanza in re.split(r"\n\s*\n", text.strip()):
        named = re.search(r"^Suites:(.*)$", stanza, re.MULTILINE)
        if named and suites.intersection(named[1].split()):
            yield stanza


def _lines_of(suites: set[str], text: str) -> Iterator[str]:
    """Yield the ``deb`` entries of a one-line-style sources file that name one of the suites."""
    for line in text.splitlines():
        fields = re.sub(r"\[.*?\]", "", line).split()
        if len(fields) > 2 and fields[0] == "deb" and fields[2] in suites:
            yield line
