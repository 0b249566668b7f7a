"""The reading of log files.

``reader``       builds a ``Log`` from the files of a run, or from events in memory; start here;
``file_events``  yields the events of one file;
``sources``      yields the lines of one file within the limits, and rejects a file that is no log;
``blocks``       unpacks a gzip file, and splits blocks of bytes into lines.

Part: the core.
"""
