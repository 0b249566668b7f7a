"""``paxos-lab try FILE.py``: somebody's classes in the place of the lab's own roles.

``trial``   the command's side, which never loads the file;
``worker``  the process that does, and ends itself when a handler hangs;
``guard``   holds each handler to the rules of the core;
``judges``  explorer, fuzz, real processes.
"""
