"""Released names of what is in :mod:`paxos.lab.stage`."""

from paxos.lab import errors, stage

Stage, StepFailed = stage.Stage, errors.StepFailed
