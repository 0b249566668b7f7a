"""Milestones that no single event states: a quorum of Promises, and a chosen value.

Each milestone is attached to the event that completes it, and is worded as in the web UI.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from paxos.events import Event, ballot_key, cluster, event_id_of, narrate, narrate_key_moment
from paxos.events.quorums import phase_sizes


@dataclass(frozen=True, slots=True)
class Milestone:
    """A milestone's sentence and its importance, as a catalogue weight."""

    text: str
    weight: int


def milestones_of(events: Iterable[Event]) -> dict[str, Milestone]:
    """Return the milestones of a run, by the ID of the event that completes or starts each.

    Args:
        events: the run's events, each after its cause.
    """
    by_id: dict[str, Milestone] = {}
    node_count = 0
    promise_quorum = 0
    accept_quorum = 0
    is_flexible = False
    requests: dict[tuple[str, int], Event] = {}
    promised: dict[int, str] = {}
    disks: dict[tuple[int, str, str], set[str]] = {}
    chosen: set[tuple[int, str]] = set()
    learned: set[tuple[int, str]] = set()

    for event in events:
        node = event["node"]
        instance = event.get("instance", 0)
        name = event_id_of(event)
        match event["event"]:
            case "run_started":
                state = cluster.follow(cluster.empty(), event)
                node_count = len(event["members"])
                is_flexible = "quorums" in state
                promise_quorum, accept_quorum = phase_sizes(state)
            case "propose_received":
                requests[node, instance] = event
            case "prepare_sent" if (node, instance) in requests:
                request = requests.pop((node, instance))
                text = narrate_key_moment(
                    "propose", node=node, value=request["value"], ballot=event["ballot"]
                )
                by_id[event_id_of(request)] = Milestone(text, 1)
            case "promise_received" if node_count and len(event.get("have", ())) >= promise_quorum:
                ballot = event["ballot"]
                before = promised.get(instance)
                if before is None or ballot_key(before) < ballot_key(ballot):
                    promised[instance] = ballot
                    outbid = before is not None and all(i != instance for i, _ in chosen)
                    text = narrate_key_moment(
                        "quorum",
                        node=node,
                        have=len(event["have"]),
                        all=node_count,
                        ballot=ballot,
                        outbids=before if outbid else None,
                        flexible=is_flexible,
                    )
                    by_id[name] = Milestone(text, 2 if outbid else 1)
            case "node_started":
                # A damaged disk may have lost the value, so stop counting this node. If the value
                # survived, the `state_recovered` event that follows adds the node again.
                for holders in disks.values():
                    holders.discard(node)
            case "state_persisted" | "state_recovered" if event.get("accepted") is not None:
                accepted = event["accepted"]
                value = accepted["value"]
                holders = disks.setdefault((instance, accepted["ballot"], repr(value)), set())
                holders.add(node)
                is_chosen = node_count and len(holders) >= accept_quorum
                if is_chosen and (instance, repr(value)) not in chosen:
                    chosen.add((instance, repr(value)))
                    text = narrate_key_moment(
                        "chosen",
                        have=len(holders),
                        all=node_count,
                        value=value,
                        known=(instance, repr(value)) in learned,
                    )
                    by_id[name] = Milestone(text, 3)
            case "value_learned":
                value = instance, repr(event["value"])
                learned.add(value)
                if value in chosen:
                    # The choice has been reported, so the first learner matters less.
                    by_id[name] = Milestone(narrate(event), 1)
            case _:
                pass
    return by_id
