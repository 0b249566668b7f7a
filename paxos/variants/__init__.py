"""Deliberately broken variants of the protocol, which show what each rule prevents.

Each variant is the correct protocol, storage or driver with one small change, and names a real
system that had the bug or a place where it is taught. They give every rule of the checker a real
bug to catch. Only ``node/unsafe.py``, the command line and tests may import this package, and the
container image does not contain it.

``gallery`` is the registry, and ``variant`` defines the description of a variant. The packages
``acceptors``, ``proposers``, ``learners``, ``answers``, ``drivers`` and ``storages`` have one file
per variant, with its broken code and its description, because students see that file as it is.

Part: the bug finders.
"""

from paxos.variants.gallery import GROUPS, VARIANTS, UnknownVariant, load
from paxos.variants.variant import LIVENESS, MessageSetResults, ModelBounds, Principle, Variant

__all__ = [
    "GROUPS",
    "LIVENESS",
    "VARIANTS",
    "MessageSetResults",
    "ModelBounds",
    "Principle",
    "UnknownVariant",
    "Variant",
    "load",
]
