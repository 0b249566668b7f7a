"""The time to grade a mixed class of 30 files: ``python -m tests.benchmarks.grading``."""

import os
import resource
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.support.core.submissions import MIXED_CLASS, write_submissions

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as home:
        paths = write_submissions(Path(home), MIXED_CLASS)
        began = time.monotonic()
        command = [sys.executable, "-m", "orchestrator", "try", "--allow-unconfined", home]
        subprocess.run(command, env=os.environ | {"PAXOS_LAB_HOME": home}, check=False)
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    cpu_s = usage.ru_utime + usage.ru_stime
    elapsed_s = time.monotonic() - began
    sys.stdout.write(f"{len(paths)} files in {elapsed_s:.0f} s, with {cpu_s:.0f} s of CPU time\n")
