"""Broken proposers that follow the protocol between nodes but give clients wrong replies.

Part: the bug finders.
"""

from paxos.variants.answers import answer_when_promised, own_value_told, unknown_as_failed

GROUP = (answer_when_promised.VARIANT, unknown_as_failed.VARIANT, own_value_told.VARIANT)
