"""The tools that load and run a user's role classes, in a node, the simulator or a browser tab.

``source``          decodes a user's file.
``module``          prepares the module in which the file runs.
``loops``           limits the file's loops, so that an endless loop raises an exception.
``selection``       finds the role classes in the file.
``handler_errors``  describes what is wrong with a handler's result or exception.
``output``          records what one call prints.

:mod:`node.custom_roles` combines them into the loader of a file.

Part: the core.
"""
