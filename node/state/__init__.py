"""A node's state directory: file access, syncing, formatting, inspection and recovery."""
