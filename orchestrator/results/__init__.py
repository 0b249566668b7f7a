"""Run directories: writing, checking and listing them.

Part: the core.
"""
