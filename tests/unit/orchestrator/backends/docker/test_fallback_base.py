"""The base image for a machine without a registry, with a fake ``docker`` and ``mmdebstrap``."""

import os
import platform
import subprocess
import sys
import sysconfig
import tarfile

import pytest

from orchestrator.backends.docker.images import builder, fallback_base, host_python
from orchestrator.backends.docker.images.commands import ImageError
from tests.support.fakes import Programs

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux builds this image")

VERSION = f"{sys.version_info.major}.{sys.version_info.minor}"


@pytest.fixture
def programs(tmp_path, monkeypatch):
    """A host with mmdebstrap, whose engine has no image and reaches no registry."""
    monkeypatch.delenv(fallback_base.BASE_IMAGE_VARIABLE, raising=False)
    monkeypatch.setattr(host_python, "write_archive", lambda _archive: None)
    fakes = Programs(tmp_path / "bin", monkeypatch)
    fakes.add("mmdebstrap")
    fakes.add("docker", 'case "$*" in *inspect*|pull*) exit 1;; esac')
    return fakes


def imported(programs):
    return [call.split()[-1] for call in programs.calls if call.startswith("docker import")]


def test_base_images_and_wheels_of_an_earlier_python_are_replaced(programs, tmp_path, monkeypatch):
    """The engine and the wheelhouse are as release 2.0.0 left them."""
    (tmp_path / "node").mkdir()
    (tmp_path / "node" / "requirements.txt").touch()
    (wheelhouse := tmp_path / "wheelhouse").mkdir()
    monkeypatch.setattr(sys, "executable", "python")
    programs.add("docker", "echo 3.11")
    programs.add("python", f": > {wheelhouse}/old.whl")
    builder.fill_wheelhouse(tmp_path, "paxos-lab/base:bookworm", print)

    old = "*inspect*bookworm|*inspect*node:latest) echo old;;"
    programs.add("docker", f'case "$*" in {old} *inspect*|pull*) exit 1;; *) echo {VERSION};; esac')
    programs.add("python", f": > {wheelhouse}/new.whl")
    builder.build_images(tmp_path, print)

    base = f"paxos-lab/base:python{VERSION}"
    assert imported(programs) == [base]
    assert [wheel.name for wheel in wheelhouse.glob("*.whl")] == ["new.whl"]
    assert any(f"--build-arg=BASE_IMAGE={base} " in call for call in programs.calls)


def test_copy_of_python_runs_elsewhere_and_has_no_installed_packages(tmp_path):
    host_python.write_archive(tmp_path / "python.tar")
    with tarfile.open(tmp_path / "python.tar") as tar:
        assert {(entry.uid, entry.mode) for entry in tar} == {(0, 0o644), (0, 0o755)}
        assert not [name for name in tar.getnames() if "site-packages" in name or "libc.so" in name]
        tar.extractall(tmp_path, filter="data")
    copy = tmp_path / host_python.PREFIX
    command = [copy / "bin" / "python3", "-c", "import ctypes, ssl, zlib; print(ssl.__file__)"]
    variables = {"LD_LIBRARY_PATH": str(copy / "lib"), "PATH": os.defpath}
    assert subprocess.check_output(command, env=variables, text=True).startswith(str(copy))


def test_host_without_linux_is_told_to_name_an_image(programs, monkeypatch):
    monkeypatch.setattr(sys, "platform", "darwin")
    with pytest.raises(ImageError, match=f"Linux.*\n.*{fallback_base.BASE_IMAGE_VARIABLE}"):
        builder.base_image(print)
    assert imported(programs) == []


def test_free_threaded_python_is_refused(programs, monkeypatch):
    monkeypatch.setattr(sysconfig, "get_config_var", {"Py_GIL_DISABLED": 1}.get)
    with pytest.raises(ImageError, match="PYTHON="):
        fallback_base.make_base_image(print)
    assert imported(programs) == []


@pytest.mark.parametrize("is_python", [True, False])
def test_another_python_is_advised_only_if_the_copy_failed(programs, tmp_path, is_python):
    failed = fallback_base.SET_UP_PYTHON if is_python else "apt-get update"
    (tmp_path / "error").write_text(f"E: setup failed: E: command failed: {failed}\n")
    programs.add("mmdebstrap", f"/bin/cat {tmp_path}/error >&2; exit 1")
    with pytest.raises(ImageError) as caught:
        fallback_base.make_base_image(print)
    assert ("PYTHON=" in str(caught.value)) == is_python
    assert imported(programs) == []


@pytest.mark.parametrize(
    ("system", "codename", "suite"),
    [("debian", "bookworm", "bookworm"), ("ubuntu", "noble", "trixie")],
)
def test_only_a_debian_host_gives_the_image_its_own_release(monkeypatch, system, codename, suite):
    release = {"ID": system, "VERSION_CODENAME": codename}
    monkeypatch.setattr(platform, "freedesktop_os_release", lambda: release)
    assert fallback_base.debian_suite() == suite


def test_apt_sources_of_the_release_are_copied_and_others_are_not(tmp_path):
    """A vendor's repository may be signed by a key that a new root lacks."""
    folder = tmp_path / "sources.list.d"
    folder.mkdir()
    ours = "Types: deb\nURIs: mirror\nSuites: bookworm bookworm-updates\nComponents: main"
    other = "Types: deb\nURIs: vendor\nSuites: nodistro\nComponents: main"
    (folder / "a.sources").write_text(f"{ours}\n\n{other}\n", encoding="utf-8")
    line = "deb [signed-by=key] mirror bookworm-security main"
    lines = f"# a remark\n{line}\ndeb vendor sdk-bookworm main\ndeb-src mirror bookworm main\n"
    (tmp_path / "sources.list").write_text(lines, encoding="utf-8")
    assert fallback_base.own_apt_sources(tmp_path, "bookworm") == {
        "own.sources": ours + "\n",
        "own.list": line + "\n",
    }
