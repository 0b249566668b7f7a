"""The sandbox reports a handler that raises an exception which would exit Python."""

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from paxos.sandbox import SandboxError, repair

REFUSES = "def on_accept(self, source, message):\n    return self, []\n"


@pytest.mark.parametrize(
    "ends", ["SystemExit(3)", "KeyboardInterrupt", "type('E', (BaseException,), {})"]
)
@pytest.mark.parametrize("is_called", [True, False])
def test_exiting_exception_is_reported_with_its_line(ends: str, *, is_called: bool) -> None:
    """In a browser tab, it would stop Python itself."""
    source = (
        f"def on_accept(self, source, message):\n    raise {ends}\n"
        if is_called
        else f"import sys\nx = (one for one in ()).throw({ends})\n{REFUSES}"
    )
    with pytest.raises(SandboxError, match="line 2 of your handler fails"):
        repair("accept-below-promise", source, scenario_data())
