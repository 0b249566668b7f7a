"""The manual of the static site: ``docs/``, rendered by Zensical."""
