"""The order of a log's events.

``keys``             an event's position in its writer's log;
``happened_before``  the merge of all writers' events into one sequence, and vector clocks.

Part: the core.
"""
