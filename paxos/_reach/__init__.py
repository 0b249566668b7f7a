"""Whether single-decree Paxos can bring its acceptors into given states.

``question``  reads the table of states.
``search``    finds a history that leads to it.
``reasons``   explains the result.
``staging``   turns a history into a scenario, and confirms it on the real roles.
``answer``    combines these for the command and for the web UI.
"""
