"""The clients of a live run: over HTTP, or through the Docker engine into a container.

Part: the core.
"""
