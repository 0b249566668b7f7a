"""The step runner, shared by the simulator, local processes and containers.

- ``script``: commands, each with the moment at which to run it.
- ``recipe_commands``: the format of a simulated run's commands, as in a scenario's ``sandbox``.
- ``run``: the script player and the record of a finished run.
- ``step_executor``: execution of a single step.
- ``faults``: fault injection, with its undo actions in ``undo_log``.
- ``operations``: client requests and their replies.
- ``backend``: the interface that each backend implements.

The evidence of a fault is written to the log, where stored scenarios match it. Do not reword it.

Part: the core.
"""
