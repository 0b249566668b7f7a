"""The scripts of the guide to backups, run as they are printed."""

import re
import shutil
import sys

from tests.support.library_scripts import printed
from tests.support.multi.library_nodes import reserved_addresses


def test_scripts_print_their_output(root, tmp_path):
    guide = (root / "docs/how-to/operate-a-service.md").read_text(encoding="utf-8")
    shutil.copy(root / "examples/tickets.py", tmp_path)
    used = sorted(set(re.findall(r"127\.0\.0\.1:[0-9]+", guide)))
    with reserved_addresses(len(used)) as free:
        for address, replacement in zip(used, free, strict=True):
            guide = guide.replace(f'"{address}"', f"'{replacement}'")
        scripts = re.findall(r"(?s)```python\n# (\S+)\n(.*?)```\n(?:\n```text\n(.*?)```)?", guide)
        assert len(scripts) == guide.count("```python") == 4
        for name, code, expected in scripts:
            (tmp_path / name).write_text(code, encoding="utf-8")
            assert printed(tmp_path, sys.executable, name) == expected
