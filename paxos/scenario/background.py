"""Steps that can run in the background: the next step starts without waiting for their result."""

from collections.abc import Mapping
from typing import Any

from paxos.scenario import model as do
from paxos.scenario import verbs
from paxos.scenario.multi.actions import ChangeVoters, ClientAction, Replace

BackgroundAction = do.Propose | ClientAction | Replace | ChangeVoters
"""The actions that can run in the background. A later ``await`` step refers to one by its ``name``."""


def in_background(
    action: BackgroundAction, data: Mapping[str, Any], **extra_fields: str
) -> dict[str, Any]:
    """Rewrite a step, as plain data, so that it does not wait for its result.

    Args:
        action: the step's parsed action.
        data: the same step as plain data, such as ``{"get": "fruit"}``.
    """
    verb = verbs.verb_of(action)
    argument = data[verb.name]
    # Some steps may be shortened to their first field, as in `get: fruit`.
    fields = argument if isinstance(argument, Mapping) else {verb.fields[0].name: argument}
    return {verb.name: {**fields, **extra_fields, "background": True}}
