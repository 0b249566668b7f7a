"""What the nodes of 0.9.0 did differently from today's."""
