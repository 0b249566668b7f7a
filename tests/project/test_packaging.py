"""The project set-up: lock files, virtual environment, import contracts, images and targets."""

import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from graphlib import TopologicalSorter
from importlib import resources
from pathlib import Path
from typing import Any

import grimp
import pytest
from packaging.requirements import Requirement

DEV_LOCK = ".ci/locks/dev.txt"
LOCKS = ("node/requirements.txt", "requirements.txt", DEV_LOCK)
MANUAL_LOCK = ".ci/locks/manual.txt"
OFFLINE = (
    "WARNING: Retrying after connection broken by 'NewConnectionError()'\n"
    "ERROR: No matching distribution found for click==1"
)


def pins(lock: Path) -> dict[str, str]:
    """The version of each package that a lock names."""
    text = lock.read_text(encoding="utf-8")
    return dict(re.findall(r"^([a-z0-9-]+)==(\S+)", text, re.MULTILINE))


@pytest.fixture(scope="module")
def project(root: Path) -> dict[str, Any]:
    return tomllib.loads((root / "pyproject.toml").read_text(encoding="utf-8"))


@pytest.fixture(scope="module")
def targets(root: Path) -> set[str]:
    """The targets of the Makefile, but for those of make itself."""
    text = (root / "Makefile").read_text(encoding="utf-8")
    return set(re.findall(r"^([a-z][a-z%-]*):(?!=)", text, re.MULTILINE))


class TestLocks:
    @pytest.mark.parametrize("name", [*LOCKS, MANUAL_LOCK])
    def test_every_package_is_pinned_and_hashed(self, root: Path, name: str) -> None:
        """A lock in which one package has no hash would be refused by pip."""
        text = (root / name).read_text(encoding="utf-8")
        entries = re.findall(r"^[a-z0-9].*?(?=^[a-z0-9]|\Z)", text, re.MULTILINE | re.DOTALL)
        assert len(entries) > 4
        for entry in entries:
            assert "==" in entry, entry
            assert "--hash=sha256:" in entry, entry

    @pytest.mark.parametrize("name", [*LOCKS, MANUAL_LOCK])
    def test_no_lock_names_a_package_index(self, root: Path, name: str) -> None:
        """The user's pip configuration decides where packages come from."""
        text = (root / name).read_text(encoding="utf-8")
        assert "://" not in text
        assert "index" not in text

    def test_a_smaller_lock_is_part_of_the_larger_one(self, root: Path) -> None:
        """A node in the image runs the versions that were tested."""
        node, lab, tests = (pins(root / name) for name in LOCKS)
        assert node.items() < lab.items() < tests.items()

    def test_only_the_manual_lock_has_the_generator(self, root, project):
        manual, tests = pins(root / MANUAL_LOCK), pins(root / DEV_LOCK)
        extra = project["project"]["optional-dependencies"]["manual"]
        assert extra == [f"zensical=={manual['zensical']}"]
        assert "zensical" not in tests
        # Both locks are installed into .venv, so they must agree.
        assert manual | tests == tests | manual

    def test_the_lock_holds_what_the_project_depends_on(
        self, root: Path, project: dict[str, Any]
    ) -> None:
        """A dependency that isn't locked would be missing from .venv."""
        wanted = project["project"]["dependencies"]
        names = {Requirement(dependency).name.replace(".", "-") for dependency in wanted}
        assert names <= set(pins(root / "requirements.txt"))

    def test_every_dependency_has_a_lower_bound_that_the_lock_satisfies(
        self, root: Path, project: dict[str, Any]
    ) -> None:
        """`.ci/lowest` installs exactly the lower bounds."""
        locked = pins(root / "requirements.txt")
        for requirement in map(Requirement, project["project"]["dependencies"]):
            # A new landlockpy may deny more, and so fail correct submissions.
            expected = ["<", ">="] if requirement.name == "landlockpy" else [">="]
            operators = sorted(bound.operator for bound in requirement.specifier)
            assert operators == expected, requirement
            assert locked[requirement.name.replace(".", "-")] in requirement.specifier, requirement

    @pytest.mark.parametrize(
        ("name", "pattern"),
        [("grpcio", "GRPC_GENERATED_VERSION = '(.*)'"), ("protobuf", "Python Version: (.*)")],
    )
    def test_lower_bounds_are_those_of_the_generated_code(
        self, root: Path, project: dict[str, Any], name: str, pattern: str
    ) -> None:
        """The generated modules refuse to load with an older version."""
        code = "".join(path.read_text("utf-8") for path in (root / "node/wire").glob("*_pb2*.py"))
        (version,) = set(re.findall(pattern, code))
        assert f"{name}>={version}" in project["project"]["dependencies"]

    def test_orjson_is_required_only_where_it_has_wheels(self, project: dict[str, Any]) -> None:
        """Elsewhere, `pip install` would need a Rust compiler."""
        (name,) = (dep for dep in project["project"]["dependencies"] if dep.startswith("orjson"))
        needed = [
            Requirement(name).marker.evaluate({"python_version": python, "platform_machine": cpu})
            for python, cpu in [("3.14", "x86_64"), ("3.15", "x86_64"), ("3.14", "riscv64")]
        ]
        assert needed == [True, False, False]

    @pytest.mark.parametrize("name", LOCKS)
    def test_locks_leave_out_orjson_on_python_3_15(self, root: Path, name: str) -> None:
        (pin,) = re.findall(r"^(orjson==.*) \\$", (root / name).read_text("utf-8"), re.MULTILINE)
        marker = Requirement(pin).marker
        assert marker.evaluate({"python_full_version": "3.14.0", "platform_machine": "x86_64"})
        assert not marker.evaluate({"python_full_version": "3.15.0", "platform_machine": "x86_64"})

    @pytest.mark.parametrize(
        ("group", "lock"),
        [("dev", DEV_LOCK), ("node", LOCKS[0]), ("etcd-client", ".ci/clients/requirements.txt")],
    )
    def test_every_package_of_a_group_is_locked(self, root, project, group, lock):
        assert set(project["dependency-groups"][group]) <= set(pins(root / lock))

    def test_numpy_is_required_only_where_it_has_wheels(
        self, root: Path, project: dict[str, Any]
    ) -> None:
        """Elsewhere, as on a 32-bit Raspberry Pi, building it would block the installation."""
        (name,) = (dep for dep in project["project"]["dependencies"] if dep.startswith("numpy"))
        locked = re.findall(
            r"^(numpy==.*) \\$", (root / "requirements.txt").read_text("utf-8"), re.MULTILINE
        )
        assert locked
        for dependency in (name, *locked):
            marker = Requirement(dependency).marker
            assert marker is not None
            for machine in ("armv7l", "i686", "riscv64"):
                assert not marker.evaluate({"platform_machine": machine})
        for machine in ("x86_64", "aarch64", "arm64"):
            surroundings = {"platform_machine": machine}
            assert any(Requirement(pin).marker.evaluate(surroundings) for pin in locked)


class TestLocking:
    """`.ci/lock`, with a fake uv that records its arguments."""

    def lock(self, root: Path, folder: Path, **environment: str) -> tuple[int, list[str]]:
        """Run the script in a separate tree, and return its exit code and uv's arguments."""
        (folder / ".ci").mkdir()
        shutil.copy(root / ".ci" / "lock", folder / ".ci")
        (folder / "pyproject.toml").touch()
        python = folder / ".venv/bin/python"
        python.parent.mkdir(parents=True)
        python.write_text(
            "#!/bin/sh\n"
            '[ "$1" = -m ] || exit 0\n'
            'mkdir -p "$3/bin"\n'
            'printf "#!/bin/sh\\n" > "$3/bin/pip"\n'
            'printf "#!/bin/sh\\necho \\$* >> asked; exit $UV_EXIT\\n" > "$3/bin/uv"\n'
            'chmod +x "$3/bin/pip" "$3/bin/uv"\n',
            encoding="utf-8",
        )
        python.chmod(0o755)
        done = subprocess.run(
            ["bash", ".ci/lock"],
            cwd=folder,
            env={"PATH": "/usr/bin:/bin", "TMPDIR": str(folder), **environment},
            check=False,
            timeout=60,
        )
        assert not list(folder.glob("tmp*")), "it leaves nothing behind"
        return done.returncode, (folder / "asked").read_text(encoding="utf-8").splitlines()

    @pytest.mark.parametrize("upgrade", ["", "1"])
    def test_versions_stay_unless_newer_ones_are_asked_for(
        self, root: Path, tmp_path: Path, upgrade: str
    ) -> None:
        """The development lock sets the versions of the locks that share packages with it."""
        code, asked = self.lock(root, tmp_path, UPGRADE=upgrade, UV_EXIT="0")
        assert code == 0
        assert [call.endswith(f" {DEV_LOCK}") for call in asked] == [0, 1, 1, 1, 0]
        assert [" --upgrade" in call for call in asked] == [bool(upgrade)] * 5

    def test_unsolvable_lock_fails_the_script(self, root: Path, tmp_path: Path) -> None:
        """This must hold however the shell handles the exit status in a trap."""
        code, asked = self.lock(root, tmp_path, UV_EXIT="2")
        assert code == 1
        assert len(asked) == 1


class TestVirtualEnvironment:
    """`.ci/venv`, with a fake Python that records its arguments."""

    @pytest.fixture
    def tree(self, root: Path, tmp_path: Path) -> Path:
        """A tree in a path with blanks, beside a recording Python."""
        tree = tmp_path / "a tree with blanks"
        (tree / ".ci/locks").mkdir(parents=True)
        shutil.copy(root / ".ci" / "venv", tree / ".ci" / "venv")
        for name in ("requirements.txt", DEV_LOCK, "pyproject.toml"):
            (tree / name).write_text("one\n", encoding="utf-8")
        python = tmp_path / "bin" / "python3"
        python.parent.mkdir()
        python.write_text(
            "#!/bin/sh\n"
            'echo "$*${PYTHONPATH:+ with PYTHONPATH}" >> "$RECORD"\n'
            'case "$*" in\n'
            '  "-m venv .venv") mkdir -p .venv/bin; cp "$0" .venv/bin/python ;;\n'
            "  *--editable*) mkdir -p .venv/lib/python3/site-packages\n"
            "    pwd > .venv/lib/python3/site-packages/_paxos_lab.pth ;;\n"
            '  *"pip install"*) for list; do :; done\n'
            '    for name in $NO_WHEEL; do case "$*" in *--only-binary*)\n'
            '      ! grep -q "^$name==" "$list" ||\n'
            '        { echo "ERROR: No matching distribution found for $name==1"; exit 1; } ;;\n'
            "    esac; done\n"
            '    sed "s/^/installed: /" "$list" >> "$RECORD"\n'
            '    echo "$PIP_SAYS"; exit "${PIP_EXIT:-0}" ;;\n'
            "esac\n",
            encoding="utf-8",
        )
        python.chmod(0o755)
        return tree

    def test_hidden_flag_of_the_pth_file_is_cleared_at_every_call(self, tree: Path) -> None:
        chflags = tree.parent / "bin" / "chflags"
        chflags.write_text('#!/bin/sh\necho "chflags $*" >> "$RECORD"\n', encoding="utf-8")
        chflags.chmod(0o755)
        assert ".ci/patch_launcher.py .venv/bin/paxos-lab" in self.set_up(tree)[1]
        code, calls, _ = self.set_up(tree)
        path = ".venv/lib/python3/site-packages/_paxos_lab.pth"
        assert (code, calls) == (0, f"chflags nohidden {path}\n")

    def set_up(self, tree: Path, level: str = "run", **environment: str) -> tuple[int, str, str]:
        """Run the set-up, and return its exit code, Python's arguments and the output."""
        record = tree.parent / "record"
        record.unlink(missing_ok=True)
        path = f"{tree.parent / 'bin'}:/usr/bin:/bin"
        done = subprocess.run(
            [str(tree / ".ci" / "venv"), level],
            env={"PATH": path, "RECORD": str(record), **environment},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
            timeout=120,
        )
        asked = record.read_text(encoding="utf-8") if record.exists() else ""
        return done.returncode, asked, done.stdout

    def test_second_set_up_does_nothing(self, tree: Path) -> None:
        """A second `make demo` is instantaneous and needs no network."""
        code, asked, _ = self.set_up(tree)
        assert code == 0
        assert "--require-hashes" in asked
        assert self.set_up(tree) == (0, "", "")

    def test_a_changed_lock_is_installed(self, tree: Path) -> None:
        """The stamp is keyed to the lock's content, not to its time."""
        self.set_up(tree)
        (tree / "requirements.txt").touch()
        assert self.set_up(tree) == (0, "", "")
        (tree / "requirements.txt").write_text("two\n", encoding="utf-8")
        assert "installed: two" in self.set_up(tree)[1]

    def test_failed_set_up_is_repeated(self, tree: Path) -> None:
        """An interrupted set-up leaves no stamp, so the next one repairs it."""
        code, _, said = self.set_up(tree, PIP_EXIT="1", PIP_SAYS=OFFLINE)
        assert code == 1
        assert OFFLINE in said
        code, asked, _ = self.set_up(tree)
        assert code == 0
        assert "--require-hashes" in asked

    def lock(self, tree: Path, *names: str) -> None:
        """Write a lock file that pins these packages."""
        text = "".join(f"{name}==1 \\\n    --hash=a\n" for name in names)
        (tree / "requirements.txt").write_text(text, encoding="utf-8")

    @pytest.mark.parametrize("missing", ["", "orjson", "numpy", "numpy orjson"])
    def test_optional_package_without_a_wheel_is_skipped(self, tree: Path, missing: str) -> None:
        names = {"click", "numpy", "orjson", "rich"}
        self.lock(tree, *sorted(names))
        code, asked, said = self.set_up(tree, NO_WHEEL=missing)
        assert code == 0
        assert re.findall(r"Skipping (\w+)", said) == missing.split()
        installed = re.findall(r"installed: (\w+)==1 \\\ninstalled: +--hash=a", asked)
        assert sorted(installed) == sorted(names - set(missing.split()))

    def test_required_package_may_be_built_from_source(self, tree: Path) -> None:
        self.lock(tree, "grpcio")
        code, asked, _ = self.set_up(tree, NO_WHEEL="grpcio")
        assert code == 0
        assert "installed: grpcio==1" in asked

    def test_dev_set_up_includes_the_run_time_set_up(self, tree: Path) -> None:
        """Going from `make test` to `make demo` installs nothing."""
        self.set_up(tree, "dev")
        assert self.set_up(tree, "run") == (0, "", "")

    def test_moved_checkout_gets_a_new_environment(self, tree: Path) -> None:
        """The scripts in .venv hold the path that it was made in."""
        self.set_up(tree)
        moved = tree.rename(tree.parent / "moved")
        _, asked, said = self.set_up(moved)
        assert "-m venv .venv" in asked
        assert "Replacing .venv" in said
        assert not list(moved.glob(".venv.*"))

    def test_environment_with_an_old_python_is_replaced(self, tree: Path) -> None:
        self.set_up(tree)
        old = '#!/bin/sh\ncase "$*" in *version_info*) exit 1 ;; esac\n'
        (tree / ".venv/bin/python").write_text(old, encoding="utf-8")
        (tree / "pyproject.toml").write_text("two\n", encoding="utf-8")
        code, asked, _ = self.set_up(tree)
        assert code == 0
        assert "-m venv .venv" in asked
        assert not list(tree.glob(".venv.*"))

    def test_checkout_entered_through_a_symlink_keeps_its_environment(self, tree: Path) -> None:
        link = tree.parent / "link"
        link.symlink_to(tree)
        self.set_up(link, "dev")
        assert self.set_up(tree) == (0, "", "")
        (tree / "requirements.txt").write_text("two\n", encoding="utf-8")
        assert "-m venv .venv" not in self.set_up(link)[1]
        link.unlink()
        assert self.set_up(tree) == (0, "", "")

    def test_copied_checkout_gets_a_new_environment(self, tree: Path) -> None:
        self.set_up(tree)
        copy = shutil.copytree(tree, tree.parent / "copy")
        assert "-m venv .venv" in self.set_up(copy)[1]

    def test_users_own_environment_is_moved_aside(self, tree: Path) -> None:
        for name in (".venv", ".venv.saved"):
            (tree / name).mkdir()
            (tree / name / "mine").write_text(name, encoding="utf-8")
        code, _, said = self.set_up(tree)
        assert code == 0
        assert ".venv.saved.2" in said
        assert (tree / ".venv.saved.2" / "mine").read_text("utf-8") == ".venv"
        assert (tree / ".venv.saved" / "mine").read_text("utf-8") == ".venv.saved"

    def test_symlink_to_the_users_environment_is_moved_aside(self, tree: Path) -> None:
        (own := tree.parent / "own").mkdir()
        (tree / ".venv").symlink_to(own)
        assert self.set_up(tree)[0] == 0
        assert (tree / ".venv.saved").readlink() == own
        assert not list(own.iterdir())

    def leave_only_old_pythons(self, tree: Path) -> None:
        """Make every Python on the PATH fail the check of its version."""
        old = tree.parent / "bin"
        for name in ("python3", "python3.14", "python3.15"):
            (old / name).write_text("#!/bin/sh\nexit 1\n", encoding="utf-8")
            (old / name).chmod(0o755)

    def test_an_old_python_is_refused_with_advice(self, tree: Path) -> None:
        self.leave_only_old_pythons(tree)
        code, _, said = self.set_up(tree)
        assert code == 1
        assert "Python 3.14 or newer is needed" in said
        assert "uv python install" in said
        assert not (tree / ".venv").exists()

    def test_chosen_python_is_needed_only_to_create_the_environment(self, tree: Path) -> None:
        chosen = shutil.copy(tree.parent / "bin/python3", tree.parent / "chosen")
        self.leave_only_old_pythons(tree)
        assert self.set_up(tree, PYTHON=str(chosen))[0] == 0
        code, asked, _ = self.set_up(tree, "dev")
        assert code == 0
        assert "-m venv .venv" not in asked

    def test_failed_creation_is_shown_and_repeated(self, tree: Path) -> None:
        """Debian ships venv separately, and its Python names the missing package itself."""
        broken = tree.parent / "broken"
        broken.write_text('#!/bin/sh\n[ "$1" != -m ] || { echo no ensurepip; exit 1; }\n', "utf-8")
        broken.chmod(0o755)
        code, _, said = self.set_up(tree, PYTHON=str(broken))
        assert code == 1
        assert "no ensurepip" in said
        assert self.set_up(tree)[0] == 0
        assert not list(tree.glob(".venv.*"))

    def test_checkout_without_executable_bits_works(self, root: Path, tree: Path) -> None:
        """A zip drops them. Also, the user's Python variables do not reach make's Python."""
        shutil.copy(root / "Makefile", tree)
        (tree / ".ci" / "venv").chmod(0o644)
        record = tree.parent / "record"
        path = f"{tree.parent / 'bin'}:/usr/bin:/bin"
        done = subprocess.run(
            ["make", "setup"],
            cwd=tree,
            env={"PATH": path, "RECORD": str(record), "PYTHONPATH": str(tree)},
            capture_output=True,
            text=True,
            check=False,
            timeout=120,
        )
        assert done.returncode == 0, done.stderr
        asked = record.read_text(encoding="utf-8")
        assert "--require-hashes" in asked
        assert "PYTHONPATH" not in asked


class TestImportContracts:
    @pytest.fixture
    def contract(self, monkeypatch: pytest.MonkeyPatch, root: Path) -> Any:
        monkeypatch.syspath_prepend(str(root / ".ci"))
        import import_contracts  # noqa: PLC0415 - on the path from here on

        return import_contracts.OnlyContract

    def foreign(self, contract: Any, folder: Path, **options: Any) -> list[tuple[str, str]]:
        """The imports in a package named `shop` that a contract finds."""
        sys.path.insert(0, str(folder))
        try:
            graph = grimp.build_graph("shop", include_external_packages=True, cache_dir=None)
        finally:
            sys.path.remove(str(folder))
        rule = contract("test", session_options={}, contract_options=options)
        imports: list[tuple[str, str]] = rule.check(graph, verbose=False).metadata["foreign"]
        return imports

    @pytest.fixture
    def shop(self, tmp_path: Path) -> Path:
        """A package whose till imports a shelf, the standard library and click."""
        package = tmp_path / "shop"
        package.mkdir()
        (package / "__init__.py").write_text("", encoding="utf-8")
        (package / "shelf.py").write_text("import json\n", encoding="utf-8")
        (package / "till.py").write_text(
            "import json\nimport click\nfrom shop import shelf\n", encoding="utf-8"
        )
        return tmp_path

    def test_import_that_is_not_allowed_is_reported(self, contract: Any, shop: Path) -> None:
        assert self.foreign(contract, shop, source="shop.till") == [
            ("shop.till", "click"),
            ("shop.till", "shop.shelf"),
        ]

    def test_allowed_import_is_not_reported(self, contract: Any, shop: Path) -> None:
        allowed = ["click", "shop.shelf"]
        assert self.foreign(contract, shop, source="shop.till", allowed=allowed) == []

    def test_exempt_module_is_left_to_its_own_contract(self, contract: Any, shop: Path) -> None:
        """One module may then import what the rest of its package may not."""
        assert self.foreign(contract, shop, source="shop", apart_from=["shop.till"]) == []
        assert self.foreign(contract, shop, source="shop") == [("shop.till", "click")]

    def test_there_are_no_import_cycles(self) -> None:
        """This includes type-only and local imports. Biome checks the web UI's modules."""
        graph = grimp.build_graph("paxos", "node", "orchestrator", cache_dir=None)
        imports = {name: graph.find_modules_directly_imported_by(name) for name in graph.modules}
        order = list(TopologicalSorter(imports).static_order())
        assert order.index("paxos.protocol.ballot") < order.index("node.single.driver")

    def test_the_contracts_hold(self, root: Path) -> None:
        done = subprocess.run(
            ["make", "--no-print-directory", "imports"],
            cwd=root,
            capture_output=True,
            text=True,
            check=False,
            timeout=120,
        )
        assert done.returncode == 0, done.stdout + done.stderr


class TestMakefile:
    def test_help_lists_every_target_with_a_line(self, root: Path, targets: set[str]) -> None:
        """`make` alone is `make help`, which lists the main targets."""

        def listed(*words: str) -> set[str]:
            text = subprocess.check_output(["make", *words], cwd=root, text=True, timeout=120)
            return set(re.findall(r"^  make (\S+) +\S.*$", text, re.MULTILINE))

        assert listed("help-all") == {target.replace("%", "NAME") for target in targets}
        assert {"demo", "test"} <= listed() == listed("help") < listed("help-all")

    def test_every_target_is_phony(self, root: Path, targets: set[str]) -> None:
        """A folder named `logs` must not keep `make logs` from running."""
        text = (root / "Makefile").read_text(encoding="utf-8")
        phony = set(re.findall(r"^\.PHONY: (\S+)$", text, re.MULTILINE))
        assert phony == {target for target in targets if "%" not in target}

    def test_every_ci_stage_is_an_existing_target(self, root: Path, targets: set[str]) -> None:
        """A stage that was renamed away would fail only in CI."""
        text = (root / ".ci" / "run").read_text(encoding="utf-8")
        used = set(
            re.findall(r"make --no-print-directory (\w\S*)|^ *target (\S+)", text, re.MULTILINE)
        )
        used = {first or second for first, second in used}
        assert used >= {"setup-dev", "test", "lint", "types"}
        assert used <= targets


class TestOldTools:
    """Compatibility with macOS's bash 3.2, make 3.81 and BSD tools, which are not here."""

    LATER_BASH = (
        r"\b(mapfile|readarray|coproc)\b",
        r"\b(declare|local|typeset) -\w*[Angu]",
        r"\$\{\w+(\[.\])?(\^|,|@[A-Za-z])",
        r"&>>|\|&|;;?&",
        r"\bwait -n\b|\bEPOCH(SECONDS|REALTIME)\b|\[\[ -v ",
    )
    LATER_MAKE = (
        r"^\.(ONESHELL|SHELLFLAGS|EXTRA_PREREQS)",
        r"\$\((file|guile|let|intcmp) ",
        r"^[\w.-]+ *(!=|:::=|::=)",
        r"&:",
        r"^(undefine|-?load)\b",
        r"^(private|export|unexport) define\b|^define \w+ [:+?]?=",
    )
    GNU_ONLY = (
        r"\bsed\b.* (-i|-r|-s|-z|--)",
        r"\breadlink -[a-z]*[em]|\brealpath\b",
        r"\bdate (-d|--|.*%N)",
        r"\bstat (-c|--)",
        r"\b(timeout|setsid|nproc|tac|shuf|sha256sum|md5sum|truncate)\b",
        r"\bmktemp .*(--|-p)",
        r"\bgrep\b.* (-\w*P|--perl)",
        r"\bsort -\w*[VR]|\b(cp|mv|ln|rm|mkdir|ls|du|head|tail|cat) .*(?<!-)--[a-z]",
        r"\bxargs -\w*[rd]|\bfind -",
        r"/proc/",
    )

    def found(self, path: Path, patterns: tuple[str, ...]) -> list[str]:
        """The lines of a script, without its remarks, that one of these patterns is in."""
        lines = path.read_text(encoding="utf-8").splitlines()
        code = [line for line in lines if not line.lstrip().startswith("#")]
        return [line for line in code for pattern in patterns if re.search(pattern, line)]

    def test_makefile_and_its_scripts_need_no_newer_tools(self, root: Path) -> None:
        """The check is not exhaustive; it covers the most common features."""
        makefile = root / "Makefile"
        called = re.findall(r"\b(?:sh|bash) (\.ci/[\w-]+)", makefile.read_text(encoding="utf-8"))
        assert {".ci/venv", ".ci/lock"} <= set(called)
        assert self.found(makefile, self.LATER_MAKE + self.GNU_ONLY) == []
        for name in called:
            assert self.found(root / name, self.LATER_BASH + self.GNU_ONLY) == [], name
            # With `set -u` bash 3.2 calls an empty array an unbound variable.
            assert self.found(root / name, (r"(?<!\+)\"\$\{\w+\[[@*]\]\}",)) == [], name

    def test_no_other_script_needs_a_newer_bash(self, root: Path) -> None:
        """The other scripts run only on Debian, so they may use its tools."""
        for script in (root / ".ci").iterdir():
            if script.is_file() and script.read_bytes().startswith(b"#!"):
                assert self.found(script, self.LATER_BASH) == [], script

    @pytest.mark.parametrize(
        ("line", "kind"),
        [
            ("mapfile -t names", "LATER_BASH"),
            ("declare -A ages", "LATER_BASH"),
            ("echo ${name,,} ${name^^}", "LATER_BASH"),
            (".ONESHELL:", "LATER_MAKE"),
            ("$(file >x,$(names))", "LATER_MAKE"),
            ("now != date", "LATER_MAKE"),
            ("a b &: c", "LATER_MAKE"),
            ("sed -i s/a/b/ file", "GNU_ONLY"),
            ("readlink -e x", "GNU_ONLY"),
            ("date -d yesterday", "GNU_ONLY"),
            ("stat -c %s file", "GNU_ONLY"),
            ("timeout 5 make", "GNU_ONLY"),
        ],
    )
    def test_common_new_features_are_detected(self, tmp_path: Path, line: str, kind: str) -> None:
        """This shows that the two tests above can fail."""
        (tmp_path / "script").write_text(f"# {line}\n{line}\n", encoding="utf-8")
        assert line in self.found(tmp_path / "script", getattr(self, kind))


class TestPackage:
    def test_the_catalogue_is_found_as_package_data(self) -> None:
        """The sentences are read from the package, wherever it is installed."""
        text = resources.files("paxos.events").joinpath("catalogue.json").read_text("utf-8")
        assert json.loads(text)

    def test_shell_scripts_are_well_formed(self, root: Path) -> None:
        scripts = [
            path
            for path in (root / ".ci").iterdir()
            if path.is_file() and path.read_bytes().startswith(b"#!")
        ]
        assert len(scripts) > 3
        for script in scripts:
            assert os.access(script, os.X_OK), script
            subprocess.run(["bash", "-n", str(script)], check=True, timeout=120)


class TestImages:
    def test_the_dockerfile_needs_neither_buildx_nor_a_registry(self, root: Path) -> None:
        """The legacy builder reads it, too."""
        text = (root / "Dockerfile").read_text(encoding="utf-8")
        assert not re.search(r"^#\s*syntax", text, re.MULTILINE)
        assert not re.search(r"^RUN\s+--mount", text, re.MULTILINE)

    def test_the_default_target_is_the_safe_one(self, root: Path) -> None:
        """The last stage is built where no target is named."""
        text = (root / "Dockerfile").read_text(encoding="utf-8")
        assert re.findall(r"^FROM .* AS (\S+)$", text, re.MULTILINE)[-1] == "node"
