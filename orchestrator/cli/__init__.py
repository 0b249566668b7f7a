"""The ``paxos-lab`` command line. Its modules import little, so that ``--help`` is fast."""
