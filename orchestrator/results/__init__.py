"""Run directories: writing, checking, indexing and listing them."""
