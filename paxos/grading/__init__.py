"""The exercises of "Write Paxos", and the tools that test a student's answers.

``exercises``        the tasks, and the file ``my_paxos.py`` that a student fills in.
``rule_check``       tries a role on every small input, and compares it with the rules of Paxos.
``execution``        runs a user's code with limits, and describes its exceptions.
``loading``          runs a student's file without the statements that fail.
``editor_problems``  words the messages that the web UI's editors show.
``added_arguments``  supplies the parameters that a student has added to an answer.
``calls``            verifies that each handler is a pure function.
``observer``         records the calls of an answer, and its use of our own method.
``usage``            finds out whether the supplied methods call the answers and use their results.
``attribution``      decides whether an exception is the student's mistake or ours.
``versions``         recognises failures that only an older Python causes.

The tools that any file of role classes needs are in :mod:`paxos.user_classes`.

A grade also depends on recipes that the sandbox runs, and the sandbox imports this package. So the
module that combines these tools is :mod:`paxos.sandbox.user_code.grade`.

Part: the course.
"""
