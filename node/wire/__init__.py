"""Protobuf and gRPC stubs, generated from ``proto/`` by ``generate.py``.

Part: the core.
"""
