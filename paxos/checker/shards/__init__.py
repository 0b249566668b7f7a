"""The check of a log that is too long to hold in memory.

Instances are independent, so the rules are applied to one *shard*, a range of instances, at a
time. The events are kept in a temporary file, called a *spool*. The gaps, the merged order and
the vector clocks span instances, so they are computed once, from all events. The result is
therefore the same as if the whole log were checked in memory.

``order``    merges the events and splits them into shards;
``history``  reads a log, and builds the rules' view of each shard;
``results``  combines the shards' verdicts and explanations.

Part: the core.
"""
