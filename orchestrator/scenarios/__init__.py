"""Reading and listing scenario files. The format is defined in :mod:`paxos.scenario`.

- ``finding`` turns a name into a path, and ``suggestions`` corrects a misspelled name.
- ``reading`` turns a path into a scenario, and ``cache`` saves it from parsing the YAML again.
- ``scenario_file`` does both, once for each name that a command is given.
- ``writing`` stores a scenario.
- ``catalog`` and ``multi_catalog`` list the bundled scenarios.
- ``slips`` finds the parts of a valid scenario that cannot do what its author meant.

Part: the core.
"""
