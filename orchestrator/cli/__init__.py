"""The ``paxos-lab`` command line. Its modules import little, so that ``--help`` is fast.

``main`` has the root command and the list of subcommands, most of which are in ``commands``.
``options`` has the options that they share, and ``reference`` generates their documentation.

Part: the core.
"""
