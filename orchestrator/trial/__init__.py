"""Trials: ``paxos-lab try`` tests a Paxos implementation that the user supplies.

A *trial* is one run of that command. It consists of *parts*: named tests, such as
``acceptor.sequences``, that each get one row in the report.

``runner`` runs the parts, and ``report`` prints their results. The parts are in ``acceptor``,
``proposer``, ``cluster``, ``kv`` and ``classes``. ``targets`` starts the implementation under test,
and ``capture`` records its traffic.

Part: the course.
"""
