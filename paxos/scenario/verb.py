"""What is known of a verb: a row of the table in :mod:`paxos.scenario.verbs`."""

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from enum import StrEnum
from typing import Any, Final

from paxos.scenario.reading import DataNode, Names
from paxos.scenario.shapes import Field, Shape

RUNNING: Final = "running"
PAUSED: Final = "paused"
DOWN: Final = "down"
UP: Final = (RUNNING, PAUSED)


class Role(StrEnum):
    """What a verb is for. What ``WAITS`` commands nothing, or takes time."""

    COMMAND = "command"
    FAULT = "fault"
    REPAIR = "repair"
    BY_HAND = "by_hand"
    WAITS = "waits"


class Place(StrEnum):
    """Where steps are given."""

    FILE = "file"
    LIVE = "live"
    RECIPE = "recipe"


@dataclass(frozen=True, slots=True)
class Option:
    """What can be chosen on the page; it stands for its name unless it has a ``value``."""

    name: str
    label: str
    hint: str = ""
    value: bool | None = None


@dataclass(frozen=True, slots=True)
class Input:
    """How the page asks for a field.

    Attributes:
        options: what there is to choose; none: whatever the field's shape allows.
        blank: what leaving it out is called; empty: that is not offered.
        first: what is filled in at first.
        key: under which the page keeps what is filled in, where that is not the field's name.
    """

    field: str
    label: str
    options: tuple[Option, ...] = ()
    blank: str = ""
    first: str = ""
    hint: str = ""
    key: str = ""


@dataclass(frozen=True, slots=True)
class Button:
    """How the page offers a verb: by a click, or with ``inputs`` by a form.

    Attributes:
        group: ``node`` (at the chosen one), ``network``, ``rule`` (of the gates) or ``all``.
        shown: at which nodes; none: at those that the verb needs.
        confirmed: on containers it is done only after a yes.
    """

    group: str
    label: str
    hint: str = ""
    inputs: tuple[Input, ...] = ()
    shown: tuple[str, ...] = ()
    confirmed: bool = False


@dataclass(frozen=True, slots=True)
class Verb:
    """One thing that a step can do.

    Attributes:
        content: what stands behind the verb: a record, or one field without its name.
        action: the class of the model that is made of its fields. A verb that no file has
            gives its fields as they are.
        fixed: further attributes of the action; the first tells verbs of one class apart.
        told: a step in words. ``{field}`` is its value and ``{field?}`` nothing; of
            ``[one|other]`` the first is taken whose fields are all given, or none.
        manual: whether it needs (``True``) or cannot have (``False``) every message
            waiting for a hand.
        needs: how the nodes that it acts on may be.
        only: where it may be given, if not wherever its role allows.
        stands_for: the two verbs that it is short for: one ends nodes, one starts them.
        instead: what to do in a live run, which does not have it.
    """

    name: str
    role: Role
    help: str
    content: Shape | Field
    action: type[Any] = dict
    fixed: Mapping[str, str] = field(default_factory=dict)
    told: str = ""
    button: Button | None = None
    manual: bool | None = None
    needs: tuple[str, ...] = (*UP, DOWN)
    only: tuple[Place, ...] = ()
    stands_for: tuple[str, ...] = ()
    instead: str = ""

    @property
    def places(self) -> tuple[Place, ...]:
        """Where it may be given: only a file waits, and nothing is handed over live."""
        by_role = {Role.WAITS: (Place.FILE,), Role.BY_HAND: (Place.FILE, Place.RECIPE)}
        return self.only or by_role.get(self.role, tuple(Place))

    @property
    def shape(self) -> Shape:
        """That of what stands behind it."""
        return self.content.shape if isinstance(self.content, Field) else self.content

    @property
    def fields(self) -> tuple[Field, ...]:
        """Its fields; the one, where it stands without its name."""
        return (self.content,) if isinstance(self.content, Field) else self.content.fields

    def read(self, node: DataNode, names: Names) -> Any:
        """Its action, from what stands behind it; a ``ScenarioError`` if that is wrong."""
        found = self.shape.read(node, names)
        values = {self.content.attribute: found} if isinstance(self.content, Field) else found
        return self.action(**self.fixed, **values)

    def write(self, action: object, names: Names) -> Any:
        """What stands behind it, as plain data, for one of its actions."""
        values = {one.attribute: getattr(action, one.attribute) for one in self.fields}
        found = values[self.content.attribute] if isinstance(self.content, Field) else values
        return self.shape.write(found, names)

    def makes(self, action: object) -> bool:
        """Whether an action is one of this verb."""
        return isinstance(action, self.action) and all(
            getattr(action, name) == self.fixed[name] for name in list(self.fixed)[:1]
        )

    def as_json(self) -> dict[str, Any]:
        """What the page needs to tell it and to offer it."""
        return {
            "name": self.name,
            "role": self.role,
            "told": self.told,
            "places": self.places,
            "manual": self.manual,
            "needs": self.needs,
            "bare": self.content.name if isinstance(self.content, Field) else None,
            "fields": {
                one.name: {
                    "kind": one.shape.kind,
                    "many": one.shape.many,
                    "words": one.shape.words,
                    "schema": one.schema,
                }
                for one in (*self.fields, *self.shape.fields)
            },
            "button": self.button and asdict(self.button),
        }
