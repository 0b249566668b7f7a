"""Errors, paths, locks, signals and text helpers. Imports no other orchestrator package.

Part: the core.
"""
