"""The check of a key-value store that was built from the skeleton, in virtual time."""
