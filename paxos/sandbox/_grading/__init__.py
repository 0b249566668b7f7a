"""The check of an answer to "Write Paxos", which the web UI and ``paxos-lab try`` both call.

``check``       decides the grade.
``loading``     runs the student's file without the statements that fail.
``calls``       verifies that each handler is a pure function.
``observer``    records the calls of an answer, and its use of our own method.
``usage``       finds out whether the supplied methods still call the answers and use their results.
``attribution`` decides whether an exception is the student's mistake or ours.
``output``      records what one call prints.
"""
