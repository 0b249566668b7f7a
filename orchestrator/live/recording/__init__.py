"""The recording of a live run, in parts of bounded size.

``recorder`` splits the run into parts. ``watch`` receives the events, and passes them to the
current ``part``. ``closer`` queues each full part for ``close_part``, which checks it in a
worker process.

Part: the page.
"""
