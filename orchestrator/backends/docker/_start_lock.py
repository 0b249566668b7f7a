"""Locking of a cluster that is about to start, when the engine may have no image yet."""

import contextlib

from orchestrator.backends.docker._lock import NoImageForLock
from orchestrator.backends.docker.cluster import own
from orchestrator.backends.docker.images import Say, build_images
from orchestrator.backends.topology import Layout
from orchestrator.utils.paths import PROJECT, Places


def own_for_start(places: Places, layout: Layout, say: Say) -> contextlib.ExitStack:
    """Lock a cluster. The lock is a container, so on a new engine build the image first."""
    with contextlib.suppress(NoImageForLock):
        return own(places, layout)
    build_images(PROJECT, say, [layout.target])
    return own(places, layout)
