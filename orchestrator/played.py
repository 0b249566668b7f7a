"""Released names of what is in :mod:`paxos.lab.run`."""

from paxos.lab import run, script

Played = run.RunRecord
number_instances, row_names = script.number_instances, script.row_names
