"""What a fault does, decided without I/O: the same for a real node and a simulated one.

``gate`` what becomes of a message · ``failpoints`` where a process ends ·
``scripted`` a scenario's rule as the rules of a gate.
"""
