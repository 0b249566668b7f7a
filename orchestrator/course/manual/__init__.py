"""The manual of the static site: ``docs/``, rendered by Zensical.

The navigation comes from ``docs/index.md``, and a broken link fails the build. A link to a source
file becomes a plain path, unless the file is one of the programs in ``examples/``.

Part: the course.
"""
