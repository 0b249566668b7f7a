"""Building the node images on restricted machines and networks, with a fake ``docker``."""

import importlib.util
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Final

import pytest
from docker.utils.build import PatternMatcher

from orchestrator.backends.docker.images import builder
from orchestrator.backends.docker.images import progress as progress_module
from orchestrator.backends.docker.images.commands import ImageError
from tests.support.fakes import Programs

WARNING: Final = "echo 'WARNING: Error loading config file' >&2"
NO_IMAGE: Final = 'case "$*" in *inspect*) exit 1;; esac'


@pytest.fixture
def programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Programs:
    """Nothing is installed yet, and no image is named."""
    for name in (builder.BASE_IMAGE_VARIABLE, "DOCKER_BUILDKIT", "BUILDX_NO_DEFAULT_ATTESTATIONS"):
        monkeypatch.delenv(name, raising=False)
    return Programs(tmp_path / "bin", monkeypatch)


@pytest.fixture
def tree(tmp_path: Path) -> Path:
    """As much of the project as a build looks at."""
    (tmp_path / "wheelhouse").mkdir()
    (tmp_path / "node").mkdir()
    (tmp_path / "node" / "requirements.txt").write_text("", encoding="utf-8")
    return tmp_path


def builds(programs: Programs) -> list[str]:
    """Return the commands that built an image."""
    return [call for call in programs.calls if call.startswith("docker build --force-rm")]


@pytest.mark.parametrize(
    ("last_line", "way_out"),
    [
        (
            "Error response from daemon: toomanyrequests: You have reached your limit",
            "docker login",
        ),
        ('exec: "docker-credential-desktop": not found in $PATH', r"config\.json"),
        ("tls: failed to verify certificate: x509: unknown authority", "trust the certificate"),
        ("Error response from daemon: no such host", "To fix it: "),
    ],
)
def test_failed_pull_is_reported_with_the_docker_error(
    programs: Programs, last_line: str, way_out: str
) -> None:
    """The advice fits the system: apt-get is not suggested on a Mac."""
    programs.add("docker", f"{NO_IMAGE}\necho Pulling\n{WARNING}\necho '{last_line}' >&2\nexit 1")
    with pytest.raises(ImageError, match=way_out) as caught:
        builder.base_image(print)
    assert last_line in str(caught.value)
    assert "--world local" in str(caught.value)
    assert "apt-get" not in str(caught.value)
    programs.add("apt-get")
    with pytest.raises(ImageError) as caught:
        builder.base_image(print)
    assert ("apt-get install mmdebstrap" in str(caught.value)) == (sys.platform == "linux")


@pytest.mark.parametrize(
    ("verb", "stream"), [("pull", 1), ("build --force-rm", 1), ("build --force-rm", 2)]
)
def test_slow_pull_or_build_reports_its_latest_line(programs, tree, monkeypatch, verb, stream):
    """The command ends only when its line has been reported."""
    monkeypatch.setattr(progress_module, "REPORT_EVERY_S", 0.01)
    os.mkfifo(reported := tree / "reported")
    slow = f"printf 'one\\ntwo\\n ---> id\\n' >&{stream}; read _ < {reported}"
    programs.add("docker", f'{NO_IMAGE}\ncase "$*" in "{verb}"*) {slow};; esac')
    progress = []

    def say(text):
        progress.append(text)
        if text == "  two":
            reported.write_text("\n")

    builder.build_images(tree, say)
    assert progress.count("  two") == 1


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux can build the base image")
def test_a_missing_program_is_named(programs: Programs) -> None:
    with pytest.raises(
        ImageError, match=r"mmdebstrap, which is not installed\nTo fix it: set PAXOS"
    ):
        builder.make_base_image(print)
    with pytest.raises(
        ImageError, match=r"'docker' is not installed.*: install it, or .*--world local"
    ):
        builder.has_image("any")
    programs.add("apt-get")
    with pytest.raises(ImageError, match="apt-get install mmdebstrap"):
        builder.make_base_image(print)


@pytest.mark.parametrize(
    ("said", "machine"), [("arm64", "aarch64"), ("amd64", "x86_64"), ("riscv64", "riscv64")]
)
def test_docker_warning_is_not_taken_for_the_architecture(
    programs: Programs,
    tree: Path,
    monkeypatch: pytest.MonkeyPatch,
    said: str,
    machine: str,
) -> None:
    """Wheels are chosen from the command's standard output, not its standard error."""
    programs.add("docker", f"{WARNING}\necho {said}")
    programs.add("python")
    monkeypatch.setattr(sys, "executable", "python")
    builder.fill_wheelhouse(tree, builder.BASE_IMAGE, print)
    assert f"--platform=manylinux2014_{machine} " in programs.calls[-1]
    assert builder.image_id("any") == said


def test_wheels_fit_the_python_of_the_base_image(programs, tree, monkeypatch):
    """They are fetched again only when that Python changes."""
    versions = '*" old "*) echo 3.14;; *" new "*) echo 3.15;;'
    programs.add("docker", f'case "$*" in {versions} *) echo amd64;; esac')
    programs.add("python")
    monkeypatch.setattr(sys, "executable", "python")
    for base in ("old", "old", "new", "new"):
        builder.fill_wheelhouse(tree, base, print)
    assert re.findall(r"--python-version=(\S+)", " ".join(programs.calls)) == ["3.14", "3.15"]


@pytest.mark.parametrize(("python", "name"), [("3.14", "early"), ("3.15", "late")])
def test_markers_are_evaluated_for_the_image(programs, tree, monkeypatch, python, name):
    (tree / "node" / "requirements.txt").write_text(
        "# A comment\n"
        "early==1 ; python_full_version < '3.15' \\\n    --hash=a \\\n    --hash=b\n"
        "late==1 ; python_full_version >= '3.15' \\\n    --hash=a \\\n    --hash=b\n"
        "intel==2 ; platform_machine == 'x86_64' \\\n    --hash=c\n"
        "plain==3 \\\n    --hash=d\n    # via early\n"
    )
    programs.add("docker", f'case "$*" in run*) echo {python};; *) echo arm64;; esac')
    programs.add("python", f'all="$*"; /bin/cp "${{all#*--requirement=}}" {tree}/wanted')
    monkeypatch.setattr(sys, "executable", "python")
    builder.fill_wheelhouse(tree, "base", print)
    wanted = [line.split() for line in (tree / "wanted").read_text().splitlines()]
    assert wanted == [[f"{name}==1", "--hash=a", "--hash=b"], ["plain==3", "--hash=d"]]


def test_a_python_without_pip_makes_one_for_the_wheels(
    programs: Programs, tree: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Environments of uv have no pip. If none can be created, the error says what is missing."""
    monkeypatch.setattr(importlib.util, "find_spec", lambda _name: None)
    monkeypatch.setattr(sys, "executable", "python")
    programs.add("docker", "echo amd64")
    programs.add("python", "echo No module named ensurepip >&2; exit 1")
    with pytest.raises(ImageError, match=r"has no pip .* ensurepip .*--world local"):
        builder.fill_wheelhouse(tree, builder.BASE_IMAGE, print)
    made = '/bin/mkdir "$3/bin" && /bin/cp "$0" "$3/bin/python"'
    programs.add("python", f'case "$*" in "-m venv "*) {made};; "-m pip "*) ;; *) exit 1;; esac')
    builder.fill_wheelhouse(tree, builder.BASE_IMAGE, print)
    assert programs.calls[-2].startswith("python -m venv ")
    assert programs.calls[-1].startswith("python -m pip download ")
    assert not Path(programs.calls[-2].split()[-1]).exists(), "it is made for the moment"


def test_offline_build_uses_wheels_from_the_host(
    programs: Programs, tree: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    stamp = tree / "wheelhouse" / ".filled-from"
    refusal = f"[ -e {stamp} ] || {{ echo 'RUN python -m pip install: code 1' >&2; exit 1; }}"
    programs.add("docker", f'case "$*" in build*) {refusal};; *) echo amd64;; esac')
    programs.add("python")
    monkeypatch.setattr(sys, "executable", "python")
    messages: list[str] = []
    builder.build_images(tree, messages.append)
    assert "the build could not fetch its packages; fetching them on the host" in messages
    assert len(builds(programs)) == 2
    builder.build_images(tree, messages.append)
    assert len(builds(programs)) == 3


def test_build_that_fails_for_another_reason_is_not_retried(programs: Programs, tree: Path) -> None:
    """Wheels would not help it."""
    programs.add("docker", 'case "$*" in build*) echo "no space left" >&2; exit 1;; esac')
    with pytest.raises(ImageError, match="no space left"):
        builder.build_images(tree, print)
    assert len(builds(programs)) == 1


def test_image_is_built_only_when_its_sources_or_its_base_change(
    programs: Programs, tree: Path
) -> None:
    """Bytecode and files outside the image do not count."""
    label, base = tree / "label", tree / "base"
    base.write_text("one")
    programs.add(
        "docker",
        f"""case "$*" in
        *--label=*) all="$*"; rest=${{all#*sources=}}; echo "${{rest%% *}}" > {label};;
        *Labels*) /bin/cat {label};;
        *inspect*python*) /bin/cat {base};;
        esac""",
    )

    def is_built_after_writing(name: str) -> bool:
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text("changed")
        before = len(builds(programs))
        builder.build_images(tree, print)
        return len(builds(programs)) > before

    for name in ("paxos/new.py", "node/requirements.txt", "Dockerfile", "base"):
        assert is_built_after_writing(name), name
    for name in ("paxos/new.py", "paxos/__pycache__/new.pyc", "README.md"):
        assert not is_built_after_writing(name), name
    for name in ("node/.DS_Store", "paxos/protocol/.new.py.swp"):
        assert not is_built_after_writing(name), name


def test_dockerignore_excludes_the_files_that_the_digest_ignores(root: Path) -> None:
    """Otherwise the checksums in an image that Compose built would never match."""
    rules = (root / ".dockerignore").read_text(encoding="utf-8").splitlines()
    excluded = PatternMatcher([rule for rule in rules if not rule.startswith("#")]).matches
    assert all(map(excluded, ["node/.DS_Store", "paxos/multi/.DS_Store", "paxos/.cache"]))
    assert not any(map(excluded, [".dockerignore", "node/serve.py", "paxos/multi/__init__.py"]))


@pytest.mark.skipif(not shutil.which("sha256sum", path=os.defpath), reason="no sha256sum")
def test_image_that_compose_built_is_kept_while_its_checksums_match(
    programs: Programs, tree: Path, root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It has no label. The list in it is made by the Dockerfile's own command."""
    listed = tree / "listed"
    command = re.search(r"\{ echo .*; \}", (root / "Dockerfile").read_text(encoding="utf-8"))[0]
    words = ["/bin/sh", "-c", command.replace("find .", "find ./node")]
    variables = {"BASE_IMAGE": "base", "PATH": os.defpath}
    listed.write_bytes(subprocess.check_output(words, cwd=tree, env=variables))
    programs.add("docker", f'case "$*" in run*) /bin/cat {listed};; *Id*) echo id;; esac')
    builder.build_images(tree, print)
    assert builds(programs) == []
    monkeypatch.setattr(builder, "fill_wheelhouse", lambda *_: None)
    monkeypatch.setenv(builder.BASE_IMAGE_VARIABLE, "another")
    builder.build_images(tree, print)
    assert len(builds(programs)) == 1
    monkeypatch.setenv(builder.BASE_IMAGE_VARIABLE, "base")
    (tree / "node" / "new.py").touch()
    builder.build_images(tree, print)
    assert len(builds(programs)) == 2


@pytest.mark.parametrize(
    ("engine", "flags", "loads", "variables"),
    [
        ("Engine", "--tag", False, "buildkit= no-attestations=1"),
        ("Engine", "--load --tag", True, "buildkit= no-attestations=1"),
        ("Podman Engine", "--load --tag", False, "buildkit=0 no-attestations="),
    ],
)
def test_build_stores_an_image_without_attestations_on_each_builder(
    programs: Programs, tree: Path, engine: str, flags: str, variables: str, *, loads: bool
) -> None:
    seen = "buildkit=$DOCKER_BUILDKIT no-attestations=$BUILDX_NO_DEFAULT_ATTESTATIONS"
    programs.add(
        "docker",
        f"""case "$*" in
        *Components*) echo {engine};;
        *--help) echo {flags};;
        build*) echo "{seen}" > {tree}/seen;;
        esac""",
    )
    builder.build_images(tree, print)
    (build,) = builds(programs)
    assert ("--load" in build.split()) == loads
    assert (tree / "seen").read_text().strip() == variables


def test_others_can_read_the_code_whatever_the_umask_was(root: Path, tmp_path: Path) -> None:
    """A clone that was made under umask 077 comes into the build with its modes."""
    text = (root / "Dockerfile").read_text(encoding="utf-8")
    stage = text[text.index(" AS code") :]
    run_match = re.search(r"^RUN (.*?[^\\])\n", stage, re.MULTILINE | re.DOTALL)
    assert run_match is not None
    code, variants = tmp_path / "code", tmp_path / "variants"
    (code / "paxos" / "variants").mkdir(parents=True)
    for module in (code / "paxos" / "core.py", code / "paxos" / "variants" / "odd.py"):
        module.write_text("", encoding="utf-8")
    for path in (code, *code.rglob("*")):
        path.chmod(0o700 if path.is_dir() else 0o600)
    paths = {"/code": code, "/variants": variants, "python": sys.executable}
    script = re.sub(
        r"(?<!\w)(/code|/variants|python)",
        lambda match: shlex.quote(str(paths[match[0]])),
        run_match[1],
    )
    subprocess.run(["sh", "-c", script], check=True, timeout=60, umask=0o077)
    for path in (code, variants, *code.rglob("*"), *variants.rglob("*")):
        wanted = 0o755 if path.is_dir() else 0o644
        assert path.stat().st_mode & 0o777 == wanted, path
    assert (variants / "variants" / "odd.py").is_file()
