"""Detection of a broken variant by the model checker, the log checker and the fuzzer."""

from collections.abc import Sequence
from dataclasses import asdict, dataclass
from typing import Final

from orchestrator.verification.parallel.base import go_on
from paxos.checker import check_lines
from paxos.explorer import ALWAYS, Explored, Model, explore
from paxos.explorer.counterexample import NotPlayable, scenario
from paxos.explorer.messages import Trace, explore_messages
from paxos.scenario import ScenarioError, parse
from paxos.simulator.fuzz import Outcome, find
from paxos.simulator.player import play
from paxos.variant_lookup import implementation_of, protocol_under_test
from paxos.variants import ModelBounds, Variant, load

LIMIT: Final = 60_000_000
"""The model checker's state limit. It suffices for the correct protocol at ``CORRECT_SIZES``."""

CORRECT_SIZES: Final = (
    ModelBounds(proposing=1, values=1, ballots=2),
    ModelBounds(proposing=1, values=1, ballots=1, crashes=1, disk_faults=1),
)
"""The model sizes at which the correct protocol is checked. They also expose most variants."""

CORRECT_SEEDS: Final = 200
"""The number of seeds with which the correct protocol is fuzzed."""

NEVER: Final = "chosen"
"""The name of the property "a value can be chosen". Reported if a variant never chooses one."""


@dataclass(frozen=True, slots=True)
class VariantResults:
    """The results of the three checks for one variant, or for the correct protocol.

    Attributes:
        name: the variant's name; empty for the correct protocol.
        breaks: the rule that it should violate; empty for the correct protocol.
        explored: the first property that the model checker finds violated, or :data:`NEVER`;
            ``None`` if there is none or the model checker did not run.
        steps: the length of the shortest counterexample.
        logged: the first rule violated in that counterexample's log.
        fuzzed: the first rule violated by the first failing seed.
    """

    name: str
    breaks: str
    explored: str | None
    steps: int | None
    logged: str | None
    fuzzed: str | None
    seed: int | None
    is_explored: bool

    @property
    def caught(self) -> bool:
        """Return whether every check found a bug, and each log violates the expected rule."""
        if self.is_explored and self.explored is None:
            return False
        if self.logged is not None and self.logged != self.breaks:
            return False
        return self.fuzzed == self.breaks

    @property
    def as_it_should_be(self) -> bool:
        """Return whether a variant was caught, or the correct protocol was not flagged."""
        if self.name:
            return self.caught
        return self.explored is None and self.fuzzed is None


def check_by_name(name: str | None) -> VariantResults:
    """Check the named variant, or the correct protocol if ``name`` is ``None``.

    The argument is a name because it may be sent to a worker, and a variant cannot be pickled.
    """
    return check_correct_protocol() if name is None else try_variant(load(name))


def try_variant(variant: Variant) -> VariantResults:
    """Run the model checker, the log checker and the fuzzer on a variant."""
    explored = None
    steps = None
    logged = None
    if variant.counterexample_bounds is not None:
        search = explore_size(variant.name, variant.counterexample_bounds)
        explored = first_found(search)
        if explored is not None and explored != NEVER:
            steps = len(search.traces[explored])
            logged = replayed(variant.name, search)
    elif variant.message_set_results is not None:
        trace = in_messages(variant)
        if trace is not None:
            explored = trace.what
            steps = len(trace.steps)
    fuzzed, seed = _first_finding(variant, variant.max_fuzzer_seed)
    is_explored = (
        variant.counterexample_bounds is not None or variant.message_set_results is not None
    )
    return VariantResults(
        variant.name, variant.violates, explored, steps, logged, fuzzed, seed, is_explored
    )


def check_correct_protocol() -> VariantResults:
    """Run the model checker and the fuzzer on the correct protocol."""
    explored = None
    for size in CORRECT_SIZES:
        explored = explored or first_found(explore_size(None, size))
    fuzzed, seed = _first_finding(None, CORRECT_SEEDS)
    return VariantResults("", "", explored, None, None, fuzzed, seed, is_explored=True)


def _first_finding(variant: Variant | None, seeds: int) -> tuple[str | None, int | None]:
    """Return the violated rule and the seed of the first failure."""
    outcome = fuzz(variant, seeds)
    return (None, None) if outcome is None else (outcome.rule, outcome.plan.seed)


def model_of(size: ModelBounds) -> Model:
    """Return the model of a size, in which an input and all its effects are one step."""
    return Model(**asdict(size), whole_steps=True)


def explore_size(
    variant: str | None, size: ModelBounds, until: Sequence[str] = ALWAYS, limit: int = LIMIT
) -> Explored:
    """Check the model of a size until a property in ``until`` is violated."""
    return explore(
        model_of(size),
        protocol_under_test(implementation_of(variant)),
        until=until,
        limit=limit,
        watch=go_on,
    )


def in_messages(variant: Variant) -> Trace | None:
    """Return the shortest counterexample in the message-set model."""
    bounds = variant.message_set_results
    assert bounds is not None, f"{variant.name} has no bounds for the message-set model"
    return explore_messages(
        bounds.acceptors,
        bounds.values,
        bounds.ballots,
        variant.roles,
        until=frozenset({bounds.violates}),
        watch=go_on,
    ).first_broken


def first_found(explored: Explored) -> str | None:
    """Return the first violated property, or :data:`NEVER` if no value is ever chosen."""
    if explored.first_broken is not None:
        return explored.first_broken
    return NEVER if explored.verdicts.get(NEVER) == "never" else None


def replayed(variant: str | None, explored: Explored) -> str | None:
    """Replay the shortest counterexample, and return the first rule that the checker reports.

    Returns ``None`` if the counterexample cannot be expressed as a scenario.
    """
    name = explored.first_broken
    assert name is not None, "cannot replay a search that found no violation"
    under_test = protocol_under_test(implementation_of(variant))
    try:
        data = scenario(
            explored.traces[name], explored.model, under_test, title="shortest", breaks=name
        )
        story = parse("shortest", data)
    except NotPlayable, ScenarioError:
        return None
    record = play(story, explored.model.nodes, 1, implementation_of(variant))
    violations = check_lines(record.world.lines).violations
    return violations[0].rule if violations else "nothing"


def fuzz(variant: Variant | None, seeds: int) -> Outcome | None:
    """Run the seeds up to ``seeds``, and return the first failure.

    The first seed is normally 1. To save time, a variant whose bug the fuzzer rarely finds can
    name a higher first seed.
    """
    first = 1 if variant is None or seeds < variant.first_seed else variant.first_seed
    return find(
        filter(go_on, range(first, seeds + 1)),
        implementation_of(None if variant is None else variant.name),
    )
