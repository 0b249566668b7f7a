"""The routes that the course adds to the web UI's server."""

from collections.abc import Sequence

from starlette.routing import Route

from orchestrator.course.generated import GeneratedContent
from orchestrator.course.sandbox import ServerSandbox


class CourseRoutes:
    """The generated content and the sandbox. Implements ``orchestrator.web.app.ExtraRoutes``.

    Args:
        host_names: the names given with ``--host-name``, from which the sandbox accepts requests.
    """

    def __init__(self, host_names: Sequence[str] = ()) -> None:
        self._content = GeneratedContent()
        self._sandbox = ServerSandbox(host_names)

    def routes(self) -> list[Route]:
        """Return the routes."""
        return [*self._content.routes(), self._sandbox.route()]

    def open(self) -> None:
        """Start the sandbox's first process."""
        self._sandbox.warm()

    def warm(self) -> None:
        """Start generating the files that every visitor requests."""
        self._content.warm()

    def close(self) -> None:
        """Kill the sandbox's processes."""
        self._sandbox.close()
