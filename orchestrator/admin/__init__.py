"""Inspection and recovery of a long-lived cluster."""
