"""A live run, played from the terminal; see docs/terminal.md.

``commands``  every verb of a scenario as a command;
``holder``    the process that holds a live run: how it is found, asked and started;
``keeper``    such a process in the background, where no page's server is one;
``standing``  what ``up``, ``down`` and a scenario do about a live run that stands.
"""
