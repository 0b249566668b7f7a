"""The protocol and the broken variant that a request to start a live run may choose."""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from orchestrator.admin.spec_wording import describe_options
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.refusal import Refusal
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from paxos.protocols import PROTOCOL_NAMES, ProtocolName, protocol_info


class Choice(NamedTuple):
    """The implementation that a run's nodes use. ``variant`` is empty for the correct one."""

    protocol: ProtocolName
    variant: str = ""


def read_choice(data: Mapping[str, Any], variant_names: Sequence[str]) -> Choice | None:
    """Parse the body of ``POST /live/begin``. Return ``None`` if it chooses nothing.

    Args:
        variant_names: the broken variants of Multi-Paxos that may be chosen.

    Raises:
        Refusal: there is no such protocol or variant.
    """
    protocol = data.get("protocol")
    variant = data.get("variant")
    if protocol is None and variant is None:
        return None
    if variant is not None and protocol != ProtocolName.MULTI:
        raise Refusal(400, 'A live run can have a variant only with "protocol": "multi".')
    if not isinstance(protocol, str) or protocol not in PROTOCOL_NAMES:
        raise Refusal(400, f"Unknown protocol {protocol!r:.60}; use {' or '.join(PROTOCOL_NAMES)}.")
    if variant is None:
        return Choice(ProtocolName(protocol))
    if not isinstance(variant, str) or variant not in variant_names:
        names = ", ".join(variant_names)
        raise Refusal(400, f"Unknown variant {variant!r:.60}; use one of {names}.")
    return Choice(ProtocolName.MULTI, variant)


def check_containers_run(spec: ClusterSpec, choice: Choice | None) -> None:
    """Check a choice against the containers of ``up``, which a live run cannot change.

    Raises:
        LabError: the containers run something else.
    """
    if choice in {None, Choice(spec.protocol, spec.variant)}:
        return
    reason = f"run correct {protocol_info(spec.protocol).title}"
    if spec.is_throwaway:
        reason = f"were started with {describe_options(spec)}"
    raise LabError(
        typed(
            f"the containers that are up {reason}; "
            "to choose another protocol or a variant, use `make web WORLD=local`"
        )
    )
