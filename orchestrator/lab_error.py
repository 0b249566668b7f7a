"""What the lab cannot go on with, in a module that is loaded at once: every command ends by it."""

from paxos.lab import errors

LabError = errors.LabError
