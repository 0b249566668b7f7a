"""Support for running the orchestrator itself in a container, the Compose service ``lab``.

Part: the core.
"""
