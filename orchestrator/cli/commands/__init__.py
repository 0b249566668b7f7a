"""The commands of ``paxos-lab``, one module for each command or group of commands.

Part: the core, except the commands of the other parts.
"""
