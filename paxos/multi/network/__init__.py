"""The TCP connections between the nodes of the library, and the messages that they carry.

Part: the library.
"""
