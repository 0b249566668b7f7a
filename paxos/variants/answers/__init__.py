"""Proposers that keep every rule among nodes, and tell their clients what is not so."""

from typing import Final

from paxos.variants.answers import answer_when_promised, own_value_told, unknown_as_failed

GROUP: Final = (answer_when_promised.VARIANT, unknown_as_failed.VARIANT, own_value_told.VARIANT)
