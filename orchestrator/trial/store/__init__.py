"""``paxos-lab try store.py``: a store from the skeleton, in thousands of short simulated runs.

``stages``        the four results, and the runs that each needs; start here;
``launcher``      starts the ``worker``, or the ``debugger``, with a ``job``;
``search``        plays the ``runs`` of a stage until one fails, and the ``story`` describes that;
``faults``        chooses a run's ``steps``, partly on a ``network`` on which time passes;
``suspects``      chooses the keys that are read at a run's end;
``cluster``       takes a step, with the code from ``loading``;
``plumbing``      replaces the skeleton's ``IO`` and ``Disk``, and ``surroundings`` the rest;
``recognition``   tells a store from other files.

Part: the course.
"""
