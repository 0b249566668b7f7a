"""The manual of the static site: ``docs/``, rendered by Zensical.

Part: the course.
"""
