"""``paxos-lab try FILE.py``: tests of the user's classes in place of the built-in roles.

``launcher``  runs in the command's process, which never loads the file.
``worker``    is the process that loads the file. It exits if a handler hangs.
``purity``    verifies that each handler is a pure function.
``checks``    runs the model checker, the fuzzer and real processes.

The exercises of "Write Paxos" come first. ``exercise_worker`` grades them as the web UI does.

Part: the course.
"""
