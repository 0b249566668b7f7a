"""The driver that feeds inputs to the protocol core and carries out its effects."""
