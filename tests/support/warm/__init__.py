"""Warm starts: the tests' commands are forked from a process that has imported the project.

Imports take most of a short command's time. So in the short lists, on Linux:

1. ``popen.py`` makes ``subprocess.Popen`` start ``stub.py`` instead of the command.
2. ``stub.py`` sends its arguments, environment and open files to ``server.py``, which
   ``launcher.py`` starts when it is first needed.
3. The server forks, and ``command.py`` turns the fork into the command. The command's own
   subprocesses, such as daemons and checkers, are started in the same way.

A fork differs from a real start. Its modules are already imported, it shares the server's hash
seed and resource limits, and it has no controlling terminal. The caller sees the stub's process
ID, and the stub cannot pass on SIGSTOP. No object is finalised at exit. A test that depends on any
of this needs ``@pytest.mark.cold``.
"""
