"""The HTTP server of the web UI. It listens on the loopback interface only.

In reading order:

``app``          the routes and their middleware;
``security``     which requests are allowed, and the headers of every response;
``files``        static files, the list of runs, and the files of a run;
``derived``      ``why.json``, which is computed from a run's log on demand;
``user_source``  the removal of a user's classes from what is sent without the token;
``live``         the proxy to the daemon of a live run (``orchestrator.live``), and its answers;
``serve``        the server process: HTTP on a thread, and Ctrl-C on the main thread;
``daemon``       the same server in the background, which holds the live run of a cluster.

The stories and the sandbox are in ``orchestrator.course``. The command ``web`` passes their routes in.

Part: the page.
"""

from orchestrator.web.app import create_app
from orchestrator.web.files import PAGE, PageError, find_file, list_runs
from orchestrator.web.serve import configuration, serve

__all__ = [
    "PAGE",
    "PageError",
    "configuration",
    "create_app",
    "find_file",
    "list_runs",
    "serve",
]
