"""The registry of broken variants, grouped by the component that is broken.

A new variant needs scenarios, besides the steps in ``docs/internals/extending.md``. If it violates
a safety rule:

1. If it has ``counterexample_bounds``, add it to ``QUICK`` in
   ``tests/integration/cluster/test_counterexamples.py``. Run that file with ``-k NAME --rewrite``,
   which writes ``scenarios/broken/NAME-shortest.yaml``.
2. That counterexample usually ends at the first violated rule, before the harm on which the web UI
   opens the variant. So also write ``scenarios/broken/NAME-by-hand.yaml``, after the model of
   ``ignore-accepted-by-hand.yaml``. ``paxos-lab explore --variant NAME --until agreement`` saves
   suitable steps in its run directory; raise the model's bounds if it finds none.
3. Check that ``paxos-lab scenario NAME-by-hand --world sim`` shows the harm. If that is not two
   chosen values, add the variant to ``NOT_TWO_CHOSEN`` in ``tests/browser/learn/test_variants.py``.

If it violates only liveness, follow the entries for ``strict-accept``:

1. Add it to ``NOT_IN_A_TAB`` in ``tests/unit/paxos/sandbox/test_counterexample_branches.py``.
2. Pair it with a scenario in which it makes no progress, in ``_WITH_VARIANT`` in
   ``orchestrator/course/assets/stories.py``.
3. No violation marks its harm. So name the events of the harm and the cause in ``DESCRIBED`` in
   ``web/log/harm.js``, and write their sentences in ``web/learn/variant_words.js``.
"""

from difflib import get_close_matches
from typing import Final

from paxos.variants import acceptors, answers, drivers, learners, proposers, storages
from paxos.variants.variant import Variant


class UnknownVariant(Exception):
    """An unknown variant name. The message suggests the most similar names."""


GROUPS: Final = {
    "acceptors": acceptors.GROUP,
    "proposers": proposers.GROUP,
    "learners": learners.GROUP,
    "answers": answers.GROUP,
    "drivers": drivers.GROUP,
    "storages": storages.GROUP,
}
"""The variants by broken component, in display order."""

VARIANTS: Final[dict[str, Variant]] = {
    variant.name: variant for group in GROUPS.values() for variant in group
}

_NAME_CHARACTERS: Final = 60
"""No variant has a longer name, so errors truncate untrusted names to this length."""


def load(name: str) -> Variant:
    """Return the variant with this name.

    Raises:
        UnknownVariant: there is no such variant.
    """
    if name not in VARIANTS:
        near = get_close_matches(name[:_NAME_CHARACTERS], VARIANTS, n=3, cutoff=0)
        raise UnknownVariant(
            f"unknown variant {name[:_NAME_CHARACTERS]!r}; the closest names are "
            f"{', '.join(near)}, and docs/reference/variants.md lists all of them"
        )
    return VARIANTS[name]
