"""The server of ``paxos-lab web``, for browser tests in which its process is not the subject."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from orchestrator.live.offer import WantedCluster
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.web.live.proxy import Relay
from paxos.variants.multi import VARIANTS
from tests.support.thorough import THOROUGH
from tests.support.web.server import Page, lab_web, serving


@contextlib.contextmanager
def live_web(home: Path, *, world: str | None = None, nodes: int | None = None) -> Iterator[Page]:
    """Serve the web UI with its live cluster. Daemons and nodes are real processes.

    The short lists serve it from this process, so that the stories are generated only once, and
    the browser can keep the web UI's files. The full lists run the command.
    """
    if THOROUGH:
        options = {"--world": world, "--nodes": nodes}
        words = [f"{name}={value}" for name, value in options.items() if value is not None]
        with lab_web(home, *words) as (site, _):
            yield site
        return
    paths = LabPaths(home)
    relay = Relay(paths, WantedCluster(paths, world, nodes), tuple(VARIANTS))
    with serving(paths.logs, relay.answer) as url:
        try:
            yield Page(url)
        finally:
            # The command would only print this error, as after a test has killed the daemon.
            with contextlib.suppress(LabError):
                relay.let_go()
