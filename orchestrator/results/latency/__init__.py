"""Request latency over time: ``latency.json`` and its drawing, ``latency.svg``.

Part: the core.
"""
