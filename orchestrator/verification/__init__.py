"""Drivers for the model checker, the fuzzer and the broken variants.

Part: the bug finders.
"""
