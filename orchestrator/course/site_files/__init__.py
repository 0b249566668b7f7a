"""The files that an export wrote to a static site, and their replacement by the next export.

Part: the course.
"""
