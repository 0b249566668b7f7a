"""What the nodes of 0.9.0 did differently from those of 0.10.0."""
