"""The controls and the resulting step of each fault, for both a live run and the sandbox."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final

import pytest
from playwright.sync_api import Page, expect

from paxos.events import Event
from tests.support.web.server import Page as Site
from tests.support.web.server import lab_web

Step = dict[str, Any]
Press = str | tuple[str, str]
"""A button by its name; or a field by its label, with what is filled in, or a node with ``mark``."""
MARK: Final = "mark"


@dataclass(frozen=True, slots=True)
class Fault:
    """A fault injected through the panel, in a cluster of three nodes with n2 selected.

    Attributes:
        name: the test's ID.
        press: the controls, in order.
        step: the resulting command.
        logged: fields of the events that the command must cause, in any order.
        before: commands to give first.
        ready: fields of the events to await after those, in a live run.
        then: commands that show the fault's effect.
        shows: fields of the events that those must cause.
    """

    name: str
    press: tuple[Press, ...]
    step: Step
    logged: tuple[Step, ...]
    before: tuple[Step, ...] = ()
    ready: tuple[Step, ...] = ()
    then: tuple[Step, ...] = ()
    shows: tuple[Step, ...] = ()


def applied(fault: str, /, *targets: str, **detail: Any) -> Step:
    step: Step = {"event": "fault_applied", "fault": fault}
    if targets:
        step["targets"] = list(targets)
    return {**step, "detail": detail} if detail else step


def undone(fault: str) -> Step:
    return {"event": "fault_undone", "fault": fault}


def message(
    verb: str, kind: str = "", way: tuple[str, str] = ("", ""), **more: str
) -> tuple[Press, ...]:
    """Return the controls for a message fault. The form keeps its values between uses."""
    fields = (("Kind", kind), ("From", way[0]), ("To", way[1]), *more.items())
    return ("Messages…", ("Fault", verb), *fields, "Apply")


APPLE: Final = {"propose": {"at": "n1", "value": "apple", "background": True}}
HOLD: Final = {"hold": {"name": "hold-1", "kinds": ["learn"]}}
CUT: Final = {"cut": ["n1", "n3"]}

FAULTS: Final = (
    Fault(
        "kill",
        ("Kill",),
        {"kill": "n2"},
        (applied("kill", "n2"), {"event": "node_exited", "of": "n2", "exit_code": 137}),
    ),
    Fault(
        "stop",
        ("Stop",),
        {"stop": "n2"},
        ({"event": "node_stopped", "node": "n2"}, {"event": "node_exited", "exit_code": 0}),
    ),
    Fault(
        "restart",
        ("Restart",),
        {"restart": "n2"},
        ({"event": "node_stopped", "node": "n2"}, {"event": "node_started", "node": "n2"}),
    ),
    Fault(
        "start",
        ("Start",),
        {"start": "n2"},
        ({"event": "node_started", "node": "n2"},),
        before=({"kill": "n2"},),
    ),
    Fault("pause", ("Pause",), {"pause": "n2"}, (applied("pause", "n2"),)),
    Fault("resume", ("Resume",), {"resume": "n2"}, (undone("pause"),), before=({"pause": "n2"},)),
    Fault(
        "power loss",
        ("Power loss",),
        {"power_loss": "n2"},
        (applied("power_loss", "n2"), {"event": "power_lost", "node": "n2"}),
    ),
    Fault("isolate", ("Isolate",), {"isolate": "n2"}, (applied("isolate", "n2"),)),
    Fault(
        "partition",
        ("Partition…", (MARK, "n3"), "Partition"),
        {"partition": [["n3"], ["n1", "n2"]]},
        (applied("partition", pairs=[["n1", "n3"], ["n2", "n3"]]),),
    ),
    Fault(
        "cut a cable",
        ("Cut a link…", (MARK, "n1"), (MARK, "n3"), "Cut the link"),
        CUT,
        (
            applied("cut", "n1", "n3", pairs=[["n1", "n3"]]),
            {"event": "link_down", "node": "n1", "peer": "n3"},
            {"event": "link_down", "node": "n3", "peer": "n1"},
        ),
    ),
    Fault(
        "heal one",
        ("Release…", "Heal cut"),
        {"heal": ["cut"]},
        (undone("cut"),),
        before=(CUT,),
    ),
    Fault("heal all", ("Heal all",), {"heal": "all"}, (undone("cut"),), before=(CUT,)),
    Fault(
        "drop",
        message("drop", "accept", ("n1", "n2"), Percent="100"),
        {
            "drop": {
                "name": "drop-1",
                "kinds": ["accept"],
                "from": ["n1"],
                "to": ["n2"],
                "percent": 100,
            }
        },
        (applied("drop", rule="drop-1", percent=100),),
        then=(APPLE,),
        shows=({"event": "message_dropped", "rule": "drop-1"},),
    ),
    Fault(
        "delay",
        message("delay", "promise", Milliseconds="70"),
        {"delay": {"name": "delay-1", "kinds": ["promise"], "delay_ms": 70}},
        (applied("delay", rule="delay-1", delay_ms=70),),
        then=(APPLE,),
        shows=({"event": "message_delayed", "rule": "delay-1"},),
    ),
    Fault(
        "duplicate",
        message("duplicate", "", ("n1", ""), Percent="90"),
        {"duplicate": {"name": "duplicate-1", "from": ["n1"], "percent": 90}},
        (applied("duplicate", rule="duplicate-1", percent=90),),
        then=(APPLE,),
        shows=({"event": "message_duplicated", "rule": "duplicate-1"},),
    ),
    Fault(
        "reorder",
        message("reorder", Percent="80", Milliseconds="40"),
        {"reorder": {"name": "reorder-1", "percent": 80, "delay_most_ms": 40}},
        (applied("reorder", rule="reorder-1", percent=80, delay_most_ms=40),),
        then=(APPLE,),
        shows=({"event": "message_reordered", "rule": "reorder-1"},),
    ),
    Fault(
        "hold",
        message("hold", "learn", ("", "n3")),
        {"hold": {"name": "hold-1", "kinds": ["learn"], "to": ["n3"]}},
        (applied("hold", rule="hold-1"),),
        then=(APPLE,),
        shows=({"event": "message_held", "rule": "hold-1"},),
    ),
    Fault(
        "release",
        ("Release…", "Release hold-1"),
        {"release": {"name": "hold-1"}},
        (undone("hold"),),
        before=(HOLD,),
    ),
    Fault(
        "let one go",
        ("Release…", "Release the oldest of hold-1"),
        {"release": {"name": "hold-1", "first": 1}},
        ({"event": "message_released", "kind": "learn"},),
        before=(HOLD, APPLE),
        ready=({"event": "message_held", "rule": "hold-1"},),
    ),
    Fault(
        "cut one way",
        message("cut_one_way", "", ("n2", "n1")),
        {"cut_one_way": {"name": "cut_one_way-1", "from": ["n2"], "to": ["n1"]}},
        (applied("cut one way", rule="cut_one_way-1"),),
    ),
    Fault(
        "crash at a point",
        ("Crash at…", ("When", "after_sync"), ("Kind", "accept"), ("How", "power"), "Apply"),
        {"failpoint": {"node": "n2", "point": "after_sync", "kind": "accept", "power": True}},
        ({"event": "failpoint_armed", "node": "n2"},),
        then=(APPLE,),
        shows=({"event": "failpoint_hit", "node": "n2"}, applied("power_loss", "n2")),
    ),
    Fault(
        "fail its sync",
        ("Disk…", "Fail its next sync"),
        {"disk_fault": {"node": "n2", "fault": "fail_sync"}},
        (applied("disk_fault", "n2", fault="fail_sync"),),
        then=(APPLE,),
        shows=({"event": "node_exited", "of": "n2"},),
    ),
    Fault(
        "tear its write",
        ("Disk…", "Tear its last write"),
        {"disk_fault": {"node": "n2", "fault": "tear"}},
        (applied("disk_fault", "n2", fault="tear"),),
    ),
    Fault(
        "configure",
        ("Settings…", ("Phase timeout (ms)", "900"), "Apply"),
        {"configure": {"patience_ms": 900}},
        tuple({"event": "settings_changed", "node": node} for node in ("n1", "n2", "n3")),
    ),
)
"""All but proposing, and what is done to the disk of a node that is down."""


def press(page: Page, controls: Iterable[Press], *, by_keys: bool = False) -> None:
    """Go through controls of the panel, with the mouse or with the keyboard alone."""
    panel = page.locator(".commands")
    for control in controls:
        if isinstance(control, tuple) and control[0] != MARK:
            label, value = control
            field = panel.locator(".form").get_by_label(label, exact=True)
            if field.evaluate("field => field.tagName") == "SELECT":
                field.select_option(value)
            else:
                field.fill(value)
            continue
        place = panel.locator(".form") if isinstance(control, tuple) else panel
        name = control[1] if isinstance(control, tuple) else control
        button = place.get_by_role("button", name=name, exact=not name.startswith("Heal cut"))
        # One that is drawn as disabled yet takes no key.
        expect(button).to_be_enabled()
        if by_keys:
            button.press("Enter")
        else:
            button.click()


def holds(wanted: Any, found: Any) -> bool:
    """Return whether an event has these fields, including nested ones."""
    if isinstance(wanted, Mapping):
        return isinstance(found, Mapping) and all(
            name in found and holds(value, found[name]) for name, value in wanted.items()
        )
    return bool(wanted == found)


def missing(wanted: Iterable[Step], events: Iterable[Event]) -> list[Step]:
    """The descriptions that no line fits."""
    events = list(events)
    return [step for step in wanted if not any(holds(step, event) for event in events)]


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """A live run of three local processes."""
    home = tmp_path_factory.mktemp("home")
    with lab_web(home, "--world", "local", "--nodes", "3") as (server, _):
        assert server.post("live/begin", {})[0] == 200
        yield server
