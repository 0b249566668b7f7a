"""What a scenario gives to the nodes: its actions, and their keys and values.

Broken nodes may lose, repeat and reorder these inputs. A check that needs any other input to fail
tests nothing, because the checker already reports an invented value in every run.
"""

from dataclasses import dataclass
from typing import Final

from orchestrator.scenarios.slips.slip import listed, quoted
from paxos.runner.recipe_commands import read_sandbox_field
from paxos.runner.script import rows_of
from paxos.scenario import Scenario
from paxos.scenario import model as do
from paxos.scenario.multi import actions as multi

_MEMBERSHIP_ACTIONS: Final = multi.ChangeVoters | multi.Admit | multi.DiskAction


@dataclass(frozen=True, slots=True)
class Inputs:
    """The inputs of one scenario.

    Attributes:
        actions: those of its steps and of its ``sandbox`` commands.
        proposed: the values of single-decree Paxos, by instance name.
    """

    actions: tuple[do.Action, ...]
    proposed: dict[str, list[str]]

    @classmethod
    def of(cls, scenario: Scenario, node_count: int) -> Inputs:
        """Collect the inputs of a scenario."""
        steps = list(scenario.steps)
        if scenario.sandbox is not None:
            commands = read_sandbox_field(scenario, node_count).commands
            steps += [step for command in commands for step, _ in command.steps]
        actions = tuple(step.action for step in steps)
        proposed: dict[str, list[str]] = {instance: [] for instance in scenario.instances}
        for action in actions:
            if isinstance(action, do.Propose):
                proposed.setdefault(action.instance, []).append(action.value)
        # A measured proposal has its own instance, whose name is also its value.
        proposed |= {name: [name] for row in rows_of(scenario).values() for name in row}
        return cls(actions, proposed)

    @property
    def values(self) -> list[str]:
        """The values that are proposed in any instance."""
        return [value for values in self.proposed.values() for value in values]

    @property
    def requests(self) -> list[multi.Request]:
        """The single requests to the store of Multi-Paxos."""
        return [action for action in self.actions if isinstance(action, multi.Request)]

    @property
    def changes_membership(self) -> bool:
        """Whether an action changes the voters of Multi-Paxos, or their disks."""
        return any(isinstance(action, _MEMBERSHIP_ACTIONS) for action in self.actions)

    def why_unproposed(self, instance: str, value: str | None = None) -> str | None:
        """Explain that an instance never gets a value, or any value, and say what to write."""
        proposed = self.proposed[instance]
        if value in proposed or (value is None and proposed):
            return None
        homes = [name for name, values in self.proposed.items() if value in values]
        if homes:
            return (
                f"no step proposes {quoted(value)} in the instance {instance}; "
                f"write `instance: {homes[0]}`"
            )
        if proposed:
            return (
                f"no step proposes {quoted(value)}; write one of {listed(proposed)}, "
                "or leave out `value` for any"
            )
        return (
            f"no step proposes a value in the instance {instance}; propose one there, "
            "or name another `instance`"
        )
