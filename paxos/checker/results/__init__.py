"""Verdicts and explanations, for logs in memory and for logs in shards.

``checking``      checks a log and builds its verdict; start here;
``rule_results``  applies each rule to a history;
``verdict``       the ``Verdict`` class, with its text and JSON;
``coverage``      counts the situations that occur in a log;
``explanations``  finds the events that have an explanation, and selects among them;
``sentences``     words an explanation;
``evidence``      finds out how much of an explanation the log really shows.

Part: the core.
"""
