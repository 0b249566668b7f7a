"""The HTTP side of live runs: the event stream, and the proxy to a daemon.

Part: the page.
"""
