"""``make compare-release``: replay new links and exports of an earlier release with today's code.

``__main__``  the command, which starts the workers and prints the report;
``history``   the releases and their code, from git;
``worker``    a process that records cases with the release, or replays them with the working tree;
``cases``     the seeded generator of recipes;
``outcomes``  what the user sees of a link or an export;
``losses``    the comparison of two outcomes.

``worker``, ``cases`` and ``outcomes`` also run with the release's code, so they may import only
names that the releases have.
"""
