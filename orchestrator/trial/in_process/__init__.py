"""A user's role classes in the command's own process, for the option ``--classes``.

``loading`` executes the file, and ``simulated`` offers its classes to the simulator and the fuzzer.
``preflight`` checks that a scenario can run with them, and ``advice`` comments on the result. Both
use ``diagnosis``, which tells a mistake from a harmless difference to our code.

Part: the course.
"""
