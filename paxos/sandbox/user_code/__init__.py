"""A user's code in the sandbox: repairs of broken variants, and answers to the exercises.

- ``edited_code``: parsing of the text in an editor.
- ``handler``, ``repair``: loading and checking of a fix for a broken variant.
- ``answers``, ``exercise_checks``: loading and checking of the answers in the web UI's editors.
- ``grade``: the grade of an answer, for the web UI and for ``paxos-lab try``.
- ``checks``: the checks of fixes and answers, which use ``handler_tests`` and ``harm_stories``.
- ``mistakes``: the explanation of a run in which an answer violates a rule.

The tools that need no simulated run are in :mod:`paxos.grading`.

Part: the course.
"""
