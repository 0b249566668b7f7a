"""Generated files that the web UI loads: stories, the Python core and Pyodide.

Part: the course.
"""
