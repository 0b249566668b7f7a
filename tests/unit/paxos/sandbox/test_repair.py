"""Editing a broken variant's handler: the result is repaired, still broken, or an error."""

import importlib
import inspect
import textwrap
from typing import Any

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import variants_json
from paxos.sandbox import SandboxError, repair
from paxos.sandbox.user_code import checks
from paxos.sandbox.user_code.handler import _broken_code_location, repaired_implementation
from paxos.storage import Storage
from paxos.variants import VARIANTS
from tests.support.core.fixes import FIXES
from tests.support.core.sandbox_recipes import ACCEPT
from tests.support.thorough import THOROUGH

GALLERY = {variant["name"]: variant for variant in variants_json()["variants"]}
"""As the page reads it: what the editor begins with, and what it can be told to hold."""
REFUSES = """\
def on_accept(self, source, message):
    return self, [self._nack(source, message.ballot)]
"""


def look_at(monkeypatch: pytest.MonkeyPatch, *seeds: int) -> None:
    """Limit the search to what is needed to catch a variant that is still broken.

    The exception is ignore-accepted, which its recorded counterexample catches.
    """
    # By its name in the package it is the function.
    repair_module = importlib.import_module("paxos.sandbox.user_code.repair")
    find = checks.find
    monkeypatch.setattr(repair_module, "STATES", 2_000)
    monkeypatch.setattr(checks, "find", lambda _, *more, **named: find(seeds, *more, **named))


FEW = (1, 2, 3)
"""Seeds in which a value is chosen."""


def tried(variant: str, source: str) -> dict[str, Any]:
    return repair(variant, source, scenario_data())


def tried_briefly(variant: str, source: str) -> dict[str, Any]:
    """Try a repair. The short list replays only the variant's own counterexamples."""
    stories = scenario_data()
    own = {name: story for name, story in stories.items() if story.get("variant") == variant}
    return repair(variant, source, stories if THOROUGH else own)


class TestRepaired:
    def test_the_correct_handler_is_a_repair(self) -> None:
        report = tried("promise-omits-accepted", GALLERY["promise-omits-accepted"]["repair"])
        assert report["repaired"], report["sentence"]
        assert report["violation"] is None
        assert report["can_choose"] is True
        assert report["model"]["chosen"] == "seen"
        assert report["explored"]["states"] > 1_000
        assert report["seeds"]["chosen"] > 0
        assert "values are still chosen" in report["sentence"]
        assert report["counterexample"]["verdict"]["verdict"] == "ok"

    @pytest.mark.parametrize("name", VARIANTS if THOROUGH else list(VARIANTS)[::8])
    def test_correct_source_is_a_repair_and_broken_source_is_not(
        self, name: str, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        broken = tried(name, GALLERY[name]["handler"])
        assert not broken["repaired"], broken["sentence"]
        # Where no judge before the seeds convicts it, the same seed is to acquit the repair.
        convicting = [] if broken["seeds"] is None else [broken["seeds"]["seed"]]
        look_at(monkeypatch, *FEW, *convicting)
        report = tried(name, GALLERY[name]["repair"])
        assert report["repaired"], report["sentence"]
        assert report["violation"] is None

    @pytest.mark.parametrize(
        ("variant", "source"),
        [
            (
                "accepts-once",
                "def on_accept(self, source, message):\n    return super().on_accept(source, message)\n",
            ),
            ("skips-phase-1", "def begin(self):\n    return super().begin()\n"),
            (
                "skips-phase-1",
                "class SkipsPhase1(Proposer):\n  def begin(self):\n    return super().begin()\n",
            ),
            (
                "half-quorum",
                (
                    "def half(self):\n  return len(self.members) // 2\n"
                    "@property\ndef quorum(self):\n  return self.half() + 1\n"
                ),
            ),
            ("number-reused", "def forget_round(stored):\n    return stored\n"),
            ("reply-before-write", "def reply_first(effects):\n    return effects\n"),
            ("sync-lies", textwrap.dedent(inspect.getsource(Storage.sync))),
            (
                "half-quorum",
                "@property\ndef quorum(self):\n    return len(self.members) // 2 + 1\n",
            ),
            (
                "promise-omits-accepted",
                "class OmitsAccepted(Acceptor):\n    __slots__ = ()\n",
            ),
        ],
    )
    def test_each_part_can_be_repaired(
        self, variant: str, source: str, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        look_at(monkeypatch, *FEW)
        report = tried_briefly(variant, source)
        assert report["repaired"], report["sentence"]


class TestStillBroken:
    def test_the_counterexample_quotes_its_violation(self) -> None:
        """No other check runs, so the answer is immediate."""
        report = tried("accept-below-promise", GALLERY["accept-below-promise"]["handler"])
        assert report["violation"]["rule"] == "R1"
        assert report["call"]["clause"][0] == "2b"
        assert report["sentence"].startswith(
            "The counterexample still violates R1 (promise kept): "
        )
        assert report["model"] is None
        assert report["can_choose"] is None

    def test_handler_that_rejects_everything_is_not_a_repair(self) -> None:
        """It violates no rule, but no value can be chosen."""
        report = tried("accept-below-promise", REFUSES)
        assert not report["repaired"]
        assert report["violation"] is None
        assert report["can_choose"] is False

    def test_repair_for_one_interleaving_is_caught_by_the_model_checker(
        self, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """The recorded interleaving is one of many."""
        look_at(monkeypatch)
        source = FIXES["accept-below-promise"].wrong["raises only the first promise"]
        assert tried("accept-below-promise", source)["call"]["method"] == "on_accept"
        monkeypatch.setattr(checks, "first_failure", lambda *_: None)
        report = tried("accept-below-promise", source)
        assert not report["repaired"], report["sentence"]
        assert report["violation"] is None
        assert report["model"]["broken"] == ["R2"]
        assert report["evidence"]


def fixes(kind: str) -> list[tuple[str, str]]:
    """Return the variants with the names of their fixes: all of them, or a sample."""
    cases = [(variant, name) for variant in VARIANTS for name in getattr(FIXES[variant], kind)]
    always = ("ignore-accepted", "written-in-place")
    return [case for case in cases if THOROUGH or case in cases[::12] or case[0] in always]


class TestPlausibleFixes:
    @pytest.mark.parametrize(("variant", "fix"), fixes("wrong"))
    def test_wrong_fix_is_rejected(self, variant, fix, monkeypatch) -> None:
        monkeypatch.setattr(
            importlib.import_module("paxos.sandbox.user_code.repair"), "STATES", 2_000
        )
        assert not tried(variant, FIXES[variant].wrong[fix])["repaired"]

    @pytest.mark.parametrize(("variant", "fix"), fixes("correct"))
    def test_correct_fix_unlike_ours_is_accepted(self, variant, fix, monkeypatch) -> None:
        if not THOROUGH:
            look_at(monkeypatch, *FEW)
        report = tried_briefly(variant, FIXES[variant].correct[fix])
        assert report["repaired"], report["sentence"]

    def test_mistake_of_a_sibling_is_shown_by_its_counterexample(self) -> None:
        report = tried("ignore-accepted", FIXES["ignore-accepted"].wrong["lowest"])
        assert report["counterexample"]["story"] == "broken/lowest-report-by-hand"
        assert report["evidence"]


class TestRefused:
    @pytest.mark.parametrize(
        ("source", "sentence"),
        [
            ("def on_accept(self, source, message:\n    pass", "line 1: this is not valid Python"),
            (
                "def on_accept(self, source, message):\n  x = = 1",
                "line 2: this is not valid Python",
            ),
            (
                "def on_accept(self, source, message):\n    return slf, []",
                "line 2 of your handler fails: NameError",
            ),
            ("def on_accept(self, source):\n    return self, []", "TypeError"),
            (
                "def on_accept(self, source, message):\n    return 5",
                "Your handler fails: TypeError",
            ),
            ("print('hello')", "line 1: put this statement inside a function or class"),
            ("x = 1", "defines no function or class"),
            ("", "defines no function or class"),
            ("class Other(Acceptor):\n    pass", "has no class 'Other'"),
            (
                "def x():\n    return None",
                "the bug is in on_accept: keep that name",
            ),
            (
                "import nonsense_module\ndef on_accept(self, source, message):\n    pass",
                "line 1 of your handler fails",
            ),
            ("x = '" + "a" * 60_000 + "'", "at most 50,000 characters"),
            ("def on_accept(self, source, message):\n    return '\0'", "this is not valid Python"),
        ],
    )
    def test_unusable_source_is_reported_with_its_line(self, source: str, sentence: str) -> None:
        with pytest.raises(SandboxError) as refused:
            tried("accept-below-promise", source)
        assert sentence in str(refused.value)

    @pytest.mark.parametrize("name", [name for name in VARIANTS if GALLERY[name]["handlers"]])
    def test_a_function_that_nothing_calls_is_refused_with_the_name_to_keep(
        self, name: str
    ) -> None:
        """Otherwise the broken function would stay in place and be checked instead."""
        with pytest.raises(
            SandboxError, match=r"line 1: nothing calls 'x'.*: keep that name"
        ) as refused:
            repaired_implementation(VARIANTS[name], "def x():\n    return None\n")
        kept = str(refused.value).partition("the bug is in ")[2].split(":")[0]
        assert all(f"def {method}(" in GALLERY[name]["handler"] for method in kept.split(" and "))

    @pytest.mark.parametrize(
        ("name", "source", "sentence"),
        [
            ("no-backoff", REFUSES, "line 1: no-backoff changes only backoff"),
            ("no-backoff", "attempt_limit = 3\n", "line 1: no-backoff changes only backoff"),
            ("no-backoff", "backoff = 1\n", "line 1: backoff must be a value like True"),
            ("no-backoff", "backoff = print()\n", "line 1: no-backoff changes only backoff"),
            ("no-backoff", "backoff = True please", "write backoff as `name = value`"),
            ("ranges-starve", "\nscheme = names\n", "line 2: scheme must be rounds or"),
        ],
    )
    def test_a_setting_is_repaired_by_its_value_alone(
        self, name: str, source: str, sentence: str
    ) -> None:
        """A variant that changes a setting has no function, and runs none."""
        with pytest.raises(SandboxError) as refused:
            tried(name, source)
        assert sentence in str(refused.value)

    def test_the_correct_function_under_its_own_name_is_refused(self) -> None:
        """It is defined in the variant's file, but nothing calls it."""
        with pytest.raises(SandboxError, match="the bug is in forget_round"):
            tried("number-reused", "def keep_round(stored):\n    return stored\n")

    def test_unknown_variant_is_rejected(self) -> None:
        with pytest.raises(SandboxError, match="unknown variant 'nonsense'; the closest names"):
            tried("nonsense", REFUSES)

    def test_an_edit_leaves_the_variant_as_it_was(self, monkeypatch: pytest.MonkeyPatch) -> None:
        look_at(monkeypatch, *FEW)
        module, owner = _broken_code_location(VARIANTS["accept-below-promise"])
        before = dict(vars(module)), dict(vars(getattr(module, owner)))
        tried_briefly("accept-below-promise", ACCEPT)
        assert (vars(module), vars(getattr(module, owner))) == before
