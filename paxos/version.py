"""The version in ``pyproject.toml``, for code that also runs without the package's metadata."""

from typing import Final

VERSION: Final = "3.1.0"
