"""The single-decree node: its driver, its gRPC services and its transport.

A request passes through ``paxos_service`` or ``peers_service``, ``codec`` and ``driver`` to the
protocol core. ``effects`` then writes the disk and the log, and replies. The core's own requests
leave through ``peer_client``, and their replies return through it too. Both pass the message filter.

``node`` assembles these parts. ``catchup`` fetches the decisions that the node has missed, and
``background`` keeps such work from crowding out client requests.

Part: the core.
"""
