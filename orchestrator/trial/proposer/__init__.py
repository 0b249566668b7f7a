"""The proposer alone: the stranger's node is n3, and the lab plays n1 and n2.

``cases`` lists what it meets, ``acceptors`` answers its calls so, ``part`` plays
all cases and asks the checker, and ``story`` tells the one that broke a rule.
"""
