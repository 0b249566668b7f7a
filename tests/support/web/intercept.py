"""Interception of a tab's requests that leaves the browser's HTTP cache on.

``page.route`` turns the cache off, which doubles the cost of loading the web UI.
"""

import base64
import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from playwright.sync_api import CDPSession, Page


@dataclass(frozen=True, slots=True)
class HeldRequest:
    """A request that waits until one of these methods is called."""

    session: CDPSession
    id: str

    def continue_(self) -> None:
        """Pass the request on."""
        self.session.send("Fetch.continueRequest", {"requestId": self.id})

    def abort(self) -> None:
        """Fail the request, as a lost connection does."""
        self.session.send("Fetch.failRequest", {"requestId": self.id, "errorReason": "Failed"})

    def fulfill(self, body: str, content_type: str) -> None:
        """Respond in place of the server."""
        response = {
            "requestId": self.id,
            "responseCode": 200,
            "responseHeaders": [{"name": "Content-Type", "value": content_type}],
            "body": base64.b64encode(body.encode()).decode(),
        }
        self.session.send("Fetch.fulfillRequest", response)

    def fulfill_json(self, content: Any) -> None:
        """Respond with JSON in place of the server."""
        self.fulfill(json.dumps(content), "application/json")


def intercept(page: Page, pattern: str, handle: Callable[[HeldRequest], object]) -> CDPSession:
    """Hold each request whose URL matches a pattern such as ``*/runs.json`` for ``handle``.

    This lasts until the tab closes, or until the returned session is detached. So call it in
    ``visit(prepare=…)``, or detach the session before the test ends.
    """
    session = page.context.new_cdp_session(page)
    session.on(
        "Fetch.requestPaused", lambda event: handle(HeldRequest(session, event["requestId"]))
    )
    session.send("Fetch.enable", {"patterns": [{"urlPattern": pattern}]})
    return session
