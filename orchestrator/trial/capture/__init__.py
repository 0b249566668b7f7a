"""Proxies that record the gRPC traffic of the implementation under test as log events.

Part: the course.
"""
