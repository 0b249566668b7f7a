"""Ways to run the implementation under test: as a process or in a container.

Part: the course.
"""
