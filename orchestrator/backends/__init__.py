"""Backends that start and stop real nodes: local processes and Docker containers."""
