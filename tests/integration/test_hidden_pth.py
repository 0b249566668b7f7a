"""A clone whose ``.pth`` files Python skips, as it does if iCloud has marked them as hidden."""

import os
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path

PARTS = "paxos", "node", "orchestrator", "scenarios", "paxos_lab_start.py", "pyproject.toml"
LAUNCHER = "import sys\nfrom paxos_lab_start import main\nsys.exit(main())\n"


def test_command_and_its_nodes_start_without_the_pth_file(root, tmp_path):
    clone = tmp_path / "a clone"
    venv.create(clone / ".venv", symlinks=True)
    for name in PARTS:
        (clone / name).symlink_to(root / name)
    (packages,) = clone.glob(".venv/lib/python*/site-packages")
    for installed in Path(sysconfig.get_path("purelib")).iterdir():
        if installed.suffix != ".pth" and installed.name not in PARTS:
            (packages / installed.name).symlink_to(installed)
    launcher = clone / ".venv/bin/paxos-lab"
    launcher.write_text(LAUNCHER)

    def run_scenario():
        return subprocess.run(
            [clone / ".venv/bin/python", launcher, "scenario", "basic", "--world", "local"],
            cwd=tmp_path,
            env=os.environ | {"PAXOS_LAB_HOME": str(tmp_path / "home"), "PYTHONPATH": ""},
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )

    assert "ModuleNotFoundError" in run_scenario().stderr
    subprocess.run([sys.executable, root / ".ci/patch_launcher.py", launcher], check=True)
    done = run_scenario()
    assert done.returncode == 0, done.stdout + done.stderr
