"""Whose a cluster of containers is, where people or checkouts share an engine.

Names are the same for all who chose none, so one could freeze, refill or delete what
another works with. `make up` therefore leaves a note beside the disks: a volume that
holds nothing, and whose labels name the home of the lab that made the cluster. It
stays as long as the disks do. A cluster without a note is everybody's, as all were
before there were notes.
"""

import contextlib
import secrets
import socket
from typing import Any, Final

import docker
from docker.errors import NotFound

from orchestrator.backends import topology as names
from orchestrator.backends.docker.engine import COUNT_LABEL, HOME_LABEL, LABEL, doing
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, Places

_FOLDER_LABEL: Final = f"{HOME_LABEL}.folder"
_MACHINE_LABEL: Final = f"{HOME_LABEL}.machine"
_ID_FILE: Final = "home-id"


def note_of(layout: Layout) -> str:
    """The name of the volume that tells whose a cluster is."""
    return f"{layout.project}_home"


def has_note(api: docker.APIClient, layout: Layout) -> bool:
    """Whether a cluster is somebody's."""
    return bool(_read(api, layout))


def other_owner(api: docker.APIClient, places: Places, layout: Layout) -> str | None:
    """A sentence that says whose a cluster is, and what to do; ``None`` if one may touch it."""
    return _told(places, layout, _read(api, layout))


def need_own(api: docker.APIClient, places: Places, layout: Layout) -> None:
    """Refuse to touch another home's cluster.

    Raises:
        LabError: it is one.
    """
    sentence = other_owner(api, places, layout)
    if sentence is not None:
        raise LabError(sentence)


def claim(api: docker.APIClient, places: Places, layout: Layout) -> None:
    """Write down that a cluster is this home's.

    Raises:
        LabError: another home was first.
    """
    wanted = {
        LABEL: "1",
        COUNT_LABEL: str(layout.node_count),
        HOME_LABEL: _identity(places),
        _FOLDER_LABEL: str(places.home),
        _MACHINE_LABEL: socket.gethostname(),
    }
    need_own(api, places, layout)
    if _read(api, layout) != wanted:
        # The home may have moved.
        release(api, layout)
    with doing(f"recording the owner of {layout.project}"):
        # Of two that come at once the engine keeps the first, and shows it to both.
        made = api.create_volume(note_of(layout), labels=wanted)
    sentence = _told(places, layout, made["Labels"] or {})
    if sentence is not None:
        raise LabError(sentence)


def release(api: docker.APIClient, layout: Layout) -> None:
    """Let a cluster be everybody's."""
    if has_note(api, layout):
        with doing(f"removing the owner record of {layout.project}"):
            api.remove_volume(note_of(layout))


def _read(api: docker.APIClient, layout: Layout) -> dict[str, Any]:
    """What the note of a cluster says; empty if there is none."""
    with doing(f"reading the owner of {layout.project}"):
        try:
            labels: dict[str, Any] = api.inspect_volume(note_of(layout))["Labels"] or {}
        except NotFound:
            return {}
    return labels if HOME_LABEL in labels else {}


def _told(places: Places, layout: Layout, labels: dict[str, Any]) -> str | None:
    folder, machine = labels.get(_FOLDER_LABEL), labels.get(_MACHINE_LABEL)
    # The folder, too, for `state/` may have been deleted; the id, for a home may be moved.
    here = (folder, machine) == (str(places.home), socket.gethostname())
    if not labels or here or labels.get(HOME_LABEL) == _identity(places):
        return None
    return (
        f"the cluster {layout.project} belongs to the lab in {folder} on {machine}, so it was not "
        "changed. Use local processes (WORLD=local); "
        f"or work from that directory ({HOME_VARIABLE}={folder}); or set {names.PROJECT_VARIABLE}, "
        f"{names.SUBNET_PREFIX_VARIABLE} and {names.PORT_BASE_VARIABLE} to get your own cluster; "
        f"or take it over by setting {names.TAKE_OVER_VARIABLE}=1 for one `make up`, `make down` "
        "or `make clean`"
    )


def _identity(places: Places) -> str:
    """What this home is known by wherever it is moved: chance, kept in its state folder.

    Raises:
        LabError: it can't be written.
    """
    path = places.state / _ID_FILE
    try:
        with contextlib.suppress(FileNotFoundError):
            return path.read_text(encoding="utf-8")
        path.parent.mkdir(parents=True, exist_ok=True)
        with contextlib.suppress(FileExistsError), path.open("x", encoding="utf-8") as file:
            file.write(secrets.token_hex(16))
        return path.read_text(encoding="utf-8")
    except OSError as error:
        raise LabError(f"{Places.shown(path)} cannot be used: {error.strerror}") from error
