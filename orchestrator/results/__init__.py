"""Run directories: writing, checking and listing them."""
