"""The harness that runs one scenario and injects its faults."""
