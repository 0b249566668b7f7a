"""Whether single-decree Paxos can bring its acceptors into given states.

``question``        reads the table of states, in each plausible way.
``acceptor_names``  finds the order and the gaps in names such as S1, S2 and S5.
``search``          finds a history that leads to the table.
``reasons``         explains the result.
``staging``         turns a history into a scenario, and confirms it on the real roles.
``answer``          combines these for the command and for the web UI.

Part: the bug finders.
"""
