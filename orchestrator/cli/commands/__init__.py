"""The commands of ``paxos-lab``, one module for each command or group of commands."""
