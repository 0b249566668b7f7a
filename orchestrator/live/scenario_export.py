"""Export of a live run's commands as a scenario file that repeats them.

A user watches the cluster before giving a command, but a scenario must wait explicitly. So
before each command, and at the end, the file waits for the progress that was visible at that
point (see :mod:`orchestrator.live.wait_conditions`).
"""

import io
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Final

from orchestrator.live.commands import BESIDE
from orchestrator.live.recording.progress import Seen
from orchestrator.live.wait_conditions import WaitSteps
from orchestrator.scenarios.writing import schema_comment
from orchestrator.utils.terminal import escaped
from paxos.checker import Verdict
from paxos.protocols import ProtocolName
from paxos.scenario import Scenario, Step
from paxos.scenario import model as do

_TITLE_COMMAND_COUNT: Final = 3
"""The number of commands that a title lists."""
_MULTI_TEXTS: Final = {
    "predict": "This scenario repeats the commands of a live run. What does the store hold then?",
    "notice": (
        "The commands and their order are those of the live run. This run starts with an empty "
        "store, and lacks the requests of external clients such as etcdctl."
    ),
}

_NOTICE: Final = (
    "The live run used instances that it had not started. This run first chooses again each "
    "value that was known to be chosen there. It does not restore other votes or the ballots."
)


class Notes:
    """A record of a live run's commands, in order."""

    def __init__(
        self,
        members: tuple[str, ...],
        *,
        manual: bool = False,
        protocol: ProtocolName = ProtocolName.SINGLE,
    ) -> None:
        self._protocol = protocol
        self._manual = manual
        self.steps: list[dict[str, Any]] = []
        self._members = members
        self._commands: list[str] = []
        self._waits = WaitSteps(members)

    def add(self, steps: Iterable[Mapping[str, Any]], seen: Seen) -> None:
        """Record a completed command's steps, after steps that wait for the progress ``seen``."""
        command_steps = [dict(step) for step in steps]
        self.steps.extend(self._waits.before(command_steps, seen))
        self.steps.extend(command_steps)
        self._waits.commanded(command_steps, seen)

    def name(self, command: Mapping[str, Any]) -> None:
        """Record a command for the title, as it was given. It may consist of several steps."""
        self._commands.append(_summarise(command))

    def end(self, seen: Seen) -> None:
        """Record steps that wait for the progress that was visible at the end of the run."""
        if self.steps:
            self.steps.extend(self._waits.before((), seen))

    @property
    def command_count(self) -> int:
        """The number of commands given."""
        return len(self._commands)

    @property
    def title(self) -> str:
        """A one-line summary of the commands."""
        listed = self._commands[:_TITLE_COMMAND_COUNT]
        omitted_count = len(self._commands) - len(listed)
        if omitted_count == 1:
            listed = self._commands
            omitted_count = 0
        summary = "; ".join(listed) + (
            f"; and {omitted_count} more commands" if omitted_count else ""
        )
        return f"Live: {summary}" if summary else "A live run"

    def data(self, run: str, instances: Iterable[str]) -> dict[str, Any]:
        """Return the exported scenario as plain data."""
        has_proposal = any("propose" in step for step in self.steps)
        fact, event = (
            ("a client made a request", "propose_invoked")
            if has_proposal
            else ("the run started", "run_started")
        )
        data = {
            "version": do.VERSION,
            "title": f"Replay of the live run {run}",
            "predict": (
                "This scenario repeats the commands of a live run, each after the same progress "
                "as in that run. Which value is chosen, and which nodes learn it?"
            ),
            "nodes": len(self._members),
            "instances": list(instances),
            **({"manual": True} if self._manual else {}),
            "steps": self.steps,
            "expectations": [],
            "must_happen": [{"fact": fact, "lines": {"event": event}}],
            "notice": (
                "The commands and their order are those of the live run, but the timing is not. "
                "If two proposals raced, the other one may win this time."
            ),
        }
        if self._protocol == ProtocolName.MULTI:
            del data["instances"]
            head = {"version": do.VERSION, "protocol": ProtocolName.MULTI.value}
            return head | data | _MULTI_TEXTS
        return data

    def played(self, instances: Iterable[str]) -> Scenario:
        """Return a ``Scenario`` that stands for the live run, with its disk faults as steps."""
        disk_faults = (step["disk_fault"] for step in self.steps if "disk_fault" in step)
        return Scenario(
            name="live",
            title=self.title,
            predict="This run is controlled interactively. What will each command cause?",
            node_counts=(len(self._members),),
            instances=tuple(instances),
            settings=(),
            steps=tuple(Step(do.DiskFault(disk["node"], disk["fault"])) for disk in disk_faults),
            expectations=(),
            must_happen=(),
            notice="The commands are saved in scenario.yaml, which you can run again.",
            protocol=self._protocol,
        )


def _summarise(step: Mapping[str, Any]) -> str:
    """Summarise a command in a few words."""
    verb, content = next((verb, step[verb]) for verb in step if verb not in BESIDE)
    verb_text = verb.replace("_", " ")
    match verb, content:
        case "propose", {"value": value, "at": proposer}:
            shortened = value if len(value) <= 20 else f"{value[:19]}…"
            return f"propose {shortened} at {proposer}"
        case (_, {"key": key} | {"holder": key}) | ("retry", {"of": key}):
            return f"{verb} {key if len(key) <= 20 else f'{key[:19]}…'}"
        case (("add" | "remove"), {"nodes": list() as nodes}):
            return f"{verb} {' '.join(nodes)}"
        case "partition", _:
            return f"partition {' | '.join(' '.join(group) for group in content)}"
        case (("failpoint" | "disk_fault"), {"node": node}):
            return f"{verb_text} at {node}"
        case _, {"name": name}:
            return f"{verb_text} {name}"
        case _, list():
            return f"{verb_text} {' '.join(content)}"
        case _, str():
            return f"{verb_text} {content}"
        case _:
            return verb_text


def as_yaml(data: Mapping[str, Any]) -> str:
    """Format plain data as YAML, so that every string is read back unchanged."""
    # These imports are slow and rarely needed.
    from ruamel.yaml import YAML  # noqa: PLC0415
    from ruamel.yaml.emitter import Emitter  # noqa: PLC0415
    from ruamel.yaml.nodes import ScalarNode  # noqa: PLC0415
    from ruamel.yaml.representer import SafeRepresenter  # noqa: PLC0415

    class Representer(SafeRepresenter):
        """A representer that escapes non-printable characters."""

        def represent_str(self, data: str) -> ScalarNode:
            # Without quotes, some non-printable characters count as line breaks and are read back
            # as spaces.
            style = None if data.isprintable() else '"'
            return self.represent_scalar("tag:yaml.org,2002:str", data, style=style)

    class OneRow(Emitter):
        """An emitter that never folds quoted strings: a fold after an escape adds a space."""

        def write_double_quoted(self, text: str, split: bool = True) -> None:  # noqa: ARG002
            super().write_double_quoted(text, split=False)

    Representer.add_representer(str, Representer.represent_str)
    writer = YAML(typ="safe", pure=True)
    writer.Representer = Representer
    writer.Emitter = OneRow
    writer.default_flow_style = False
    writer.allow_unicode = True
    writer.width = 100
    # Keep the keys in reading order instead of sorting them.
    writer.sort_base_mapping_type_on_output = False  # type: ignore[assignment]
    text = io.StringIO()
    writer.dump(dict(data), text)
    # The emitter leaves bidirectional controls as they are. They occur only inside double quotes.
    return escaped(text.getvalue())


def with_earlier_choices(data: dict[str, Any], values: Mapping[str, str | None]) -> dict[str, Any]:
    """Start a scenario with steps that choose the values which the live run found.

    Args:
        values: the chosen value, if any, of each instance that is older than the run.
    """
    names = [name for name in data.get("instances", ()) if name in values]
    # A run with manual delivery starts on empty disks.
    if not names or data.get("manual"):
        return data
    steps: list[dict[str, Any]] = []
    for name in names:
        if not values[name]:
            continue
        request = {"at": "n1", "value": values[name], "instance": name, "name": name}
        steps += [{"propose": request}, {"learned": {"by": "all", "instance": name}}]
    instances = list(dict.fromkeys([*names, *data["instances"]]))
    return data | {
        "instances": instances,
        "steps": steps + data["steps"],
        "notice": f"{data['notice']} {_NOTICE}",
    }


def write_scenario(
    folder: Path, data: Mapping[str, Any], variant: str | None, verdict: Verdict
) -> None:
    """Write the exported scenario, with the run's variant and the rule that it violated first."""
    head = {name: data[name] for name in ("version", "protocol", "title") if name in data}
    if variant:
        head["variant"] = variant
        if verdict.violations:
            head["breaks"] = verdict.violations[0].rule
    path = folder / "scenario.yaml"
    path.write_text(schema_comment(path) + as_yaml({**head, **data}), encoding="utf-8")
