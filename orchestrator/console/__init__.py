"""Terminal output: the events of a run, its summary and its verdict.

``reporters`` has a class for each style of output. By default, ``flow`` turns a run's events into
``rows``, which ``flow_text`` formats. With ``-v``, ``narrator`` prints each event as it arrives.
``report`` prints the tables and the verdict.

Part: the core.
"""
