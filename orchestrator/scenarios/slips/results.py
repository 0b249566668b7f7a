"""The effect of errors in a scenario file on the results of its expectations."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from orchestrator.scenarios.slips.slip import ScenarioWarning
from paxos.scenario import Finding, Scenario

_OTHER_PATTERNS: Final = "every pattern tests what it says"


def with_errors(
    scenario: Scenario, slips: Sequence[ScenarioWarning], findings: list[Finding]
) -> list[Finding]:
    """Mark each check that has an error as not met. Other errors get a new finding.

    Args:
        findings: the results of a run, which end with those of ``expectations`` and
            ``must_happen``.
    """
    texts: dict[int | None, list[str]] = {}
    for slip in slips:
        if slip.is_error:
            texts.setdefault(slip.check_index, []).append(slip.located_text)
    changed = list(findings)
    first_check = len(findings) - len(scenario.expectations) - len(scenario.must_happen)
    for index, own in texts.items():
        evidence = "; ".join(own)
        if index is None:
            changed.append(Finding(_OTHER_PATTERNS, met=False, evidence=evidence))
        else:
            place = first_check + index
            changed[place] = replace(findings[place], met=False, evidence=evidence)
    return changed
