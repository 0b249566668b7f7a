"""The web UI's modules as a few bundles, because fetching them takes longer than most tests."""

import json
import subprocess
from functools import cache

from starlette.datastructures import Headers
from starlette.responses import Response

from orchestrator.web.security import SafeHeaders
from tests.support.paths import ROOT

BUNDLE_HEADER = "X-Test-Bundle"
"""The request header by which a browser context asks for the bundles."""


@cache
def bundled_files():
    """Return the replacement scripts by URL path, or none if esbuild is not installed."""
    if not (ROOT / "web" / "node_modules" / "esbuild").is_dir():
        return {}
    script = ROOT / "tests" / "support" / "js" / "bundle.mjs"
    return json.loads(subprocess.check_output(["node", script], timeout=120))


class ServeBundles:
    """Middleware that replaces the scripts in requests that have :data:`BUNDLE_HEADER`."""

    def __init__(self, app):
        self._app = app

    async def __call__(self, scope, receive, send):
        app = self._app
        if BUNDLE_HEADER in Headers(scope=scope) and scope["path"] in bundled_files():
            source = bundled_files()[scope["path"]]
            # A worker gets its content security policy from the response with its script.
            app = SafeHeaders(Response(source, media_type="text/javascript"))
        await app(scope, receive, send)
