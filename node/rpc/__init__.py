"""The gRPC code that the nodes of both protocols use.

- Server side: ``handlers``, ``rejections``, ``logged_reason``, ``identity`` and ``deny_list``.
  ``base_control`` is the common part of the Control service.
- Connections to peers: ``links``, and ``stream`` with ``outbox`` and ``batches``.
- Message faults: ``message_filter`` and ``pending_rules``. ``mailbox`` is for manual delivery.

Part: the core.
"""
