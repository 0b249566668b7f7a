"""The addresses at which a node reaches the others. They never affect a quorum.

An address in this node's arguments takes precedence over one that a peer announces, and that over
one in the log. A node uses the log's addresses only if it runs at the address that the log has for
itself. Otherwise its directory may be a copy, as in a test of a restore, and the log would lead it
to the original's peers.

A removed node is a peer only while it is connected, which lets it learn of its removal.
"""

from collections.abc import Mapping, Sequence
from typing import Self

from paxos.multi.arguments import MAX_NODE_COUNT, NODE_NUMBERS
from paxos.multi.network.addresses import Address, parse_member_address


class Routes:
    """One node's table of the others' addresses, from its arguments, its peers and the log.

    Args:
        given: the addresses in this node's ticket or ``addresses``, which include its own.

    Attributes:
        members: the members in the log, or until then the given nodes.
        announced: the address that each peer has announced on its present connection to this node.
    """

    def __init__(self, node: int, founder_count: int, given: Mapping[int, Address]) -> None:
        self.node = node
        self.founder_count = founder_count
        self.given = given
        self.members = given
        self.announced: dict[int, Address] = {}
        self._peers: dict[int, Address] = {}
        self._removed: frozenset[int] = frozenset()
        self._is_at_recorded_address = False

    @classmethod
    def of_founder(cls, node: int, addresses: Sequence[Address]) -> Self:
        """Return the routes of one of a cluster's first nodes, given the address of each."""
        return cls(node, len(addresses), dict(enumerate(addresses, start=1)))

    @property
    def is_founder(self) -> bool:
        """Whether this node is one of the cluster's first nodes."""
        return self.node <= self.founder_count

    def set_peers(self, peers: object) -> None:
        """Take the argument ``peers``, or raise ``ValueError``."""
        if not isinstance(peers, Mapping) or not all(
            type(node) is int and node in NODE_NUMBERS for node in peers
        ):
            raise ValueError(
                f"peers must map node numbers from 1 to {MAX_NODE_COUNT} to addresses, such as "
                f'{{4: "10.0.0.4:9000"}}, not {peers!r:.80}'
            )
        for node, text in peers.items():
            address = parse_member_address(text, f"peers[{node}]")
            if self.given.get(node, address) != address:
                source = "addresses" if self.is_founder else "the ticket"
                raise ValueError(
                    f"peers has {address} for n{node}, but {source} has {self.given[node]}: give "
                    "the node's present address in both"
                )
            for other, taken in {**self.given, **self._peers}.items():
                if taken == address and other != node:
                    raise ValueError(
                        f"peers has {address} for n{node}, but that is the address of n{other}: "
                        "give each node its own address"
                    )
            self._peers[node] = address

    def set_members(self, members: Mapping[int, Address], removed: frozenset[int]) -> None:
        """Take the members that the log has now, and the nodes that it has removed."""
        self.members = members
        self._removed = removed
        # A node that is removed while it runs keeps its peers, which its `remove` may still need.
        if self.node in members:
            self._is_at_recorded_address = members[self.node] == self.given[self.node]

    @property
    def has_moved(self) -> bool:
        """Whether this node is a member, and runs at another address than the log has for it."""
        own_address = self.given[self.node]
        return self.members.get(self.node, own_address) != own_address

    def address_of(self, node: int) -> Address | None:
        """Return the address at which to dial a node, if there is one."""
        present = self.given.get(node) or self._peers.get(node) or self.announced.get(node)
        return present or (self.members.get(node) if self._is_at_recorded_address else None)

    def to_dial(self) -> set[int]:
        """Return the nodes to stay connected to.

        A removed node is among them only while it is connected to this node. That is how a node
        that has missed its own removal learns of it.
        """
        nodes = {*self.members, *(self._peers.keys() - self._removed), *self.announced}
        return {node for node in nodes - {self.node} if self.address_of(node)}
