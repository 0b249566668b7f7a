"""The test suite ends even if Playwright's driver hangs."""

import subprocess
import sys

from tests.support.paths import ROOT

FROZEN_DRIVER = """
import os, signal
from playwright.sync_api import sync_playwright
from tests.support.web.driver import driver_pid, stop_driver

playwright = sync_playwright().start()
os.kill(driver_pid(playwright), signal.SIGSTOP)
stop_driver(playwright, limit_s=0.1)
playwright.stop()
"""


def test_driver_that_does_not_exit_is_killed():
    """The second ``stop`` is the one that pytest-playwright makes afterwards."""
    command = [sys.executable, "-c", FROZEN_DRIVER]
    assert subprocess.run(command, cwd=ROOT, timeout=120, check=False).returncode == 0
