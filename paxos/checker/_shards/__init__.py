"""The check of a log that is too long to hold in memory.

Instances are independent, so the rules are applied to one *shard*, a range of instances, at a
time. What spans instances is computed once, from all events, which wait in a temporary file:
the gaps, the merged order and the vector clocks. The result therefore equals that of the check
in memory.

``order``    merges the events and splits them into shards;
``history``  reads a log, and builds the rules' view of each shard;
``results``  combines the shards' verdicts and explanations.
"""
