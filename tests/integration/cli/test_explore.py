"""Tests of the output and exit codes of ``paxos-lab explore``."""

import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from orchestrator.__main__ import main
from orchestrator.utils.wrapping import WIDTH
from orchestrator.verification.explore_output import _SearchWatcher
from paxos.explorer import Progress

QUICK = ["--nodes", "2", "--proposing", "1", "--values", "1", "--ballots", "1", "--crashes", "0"]
KEYS = {
    "model",
    "nodes",
    "proposing",
    "values",
    "ballots",
    "crashes",
    "disk_faults",
    "whole_steps",
    "variant",
    "ended",
    "met_bounds",
    "distinct",
    "generated",
    "depth",
    "seconds",
    "core_calls",
    "peak_mib",
    "verdicts",
    "steps",
}


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    return tmp_path


@dataclass(frozen=True)
class Result:
    exit_code: int
    output: str
    errors: str


Call = Callable[..., Result]


@pytest.fixture
def call(capsys: pytest.CaptureFixture[str]) -> Call:
    def run(*words: str) -> Result:
        with pytest.raises(SystemExit) as ended:
            main(words)
        printed = capsys.readouterr()
        assert isinstance(ended.value.code, int)
        return Result(ended.value.code, printed.out, printed.err)

    return run


def last_json(result: Result) -> dict[str, Any]:
    """The one JSON object at the end of the output."""
    report: dict[str, Any] = json.loads(result.output.splitlines()[-1])
    return report


class TestExitCodes:
    def test_exits_0_when_all_properties_hold(self, call: Call) -> None:
        result = call("explore", *QUICK)
        assert result.exit_code == 0, result.output
        assert "138 distinct states, 252 generated, depth 31" in result.output
        assert "every state within the bounds" in result.output
        assert "nothing beyond it" in " ".join(result.output.split()), (
            "a bound that was met is said"
        )

    def test_exits_1_on_violation(self, call: Call) -> None:
        result = call("explore", "--variant", "small-quorum")
        assert result.exit_code == 1, result.output
        assert re.search(r"R5 +broken .*: broken after 7\s+steps", result.output)
        assert "Caught: R5 (justified learning) was violated first" in result.output
        assert "disagree" not in result.output

    def test_exits_1_when_no_value_is_ever_chosen(self, call: Call) -> None:
        result = call("explore", "--variant", "strict-accept")
        assert result.exit_code == 1
        assert re.search(r"chosen .*never", result.output)
        assert not re.search(r"R\d .*broken", result.output)

    def test_exits_3_at_state_limit(self, call: Call) -> None:
        result = call("explore", "tiny", "--limit", "100")
        assert result.exit_code == 3
        assert "unknown. Raise --limit to search further." in " ".join(result.output.split())

    @pytest.mark.parametrize(
        ("words", "text"),
        [
            (["--nodes", "20"], "nodes must be from 1 to 9, not 20"),
            (["--nodes", "2", "--proposing", "3"], "proposing must be from 1 to 2, not 3"),
            (["tiny", "--ballots", "9"], "ballots must be from 1 to 7, not 9"),
            (["nosuch"], "unknown model 'nosuch'; use one of: tiny, .*messages"),
            (["tiny", "--acceptors", "3"], "--acceptors applies only to the model `messages`"),
            (
                ["messages", "--nodes", "3"],
                "takes --acceptors, --values and --ballots, not --nodes",
            ),
            (["messages", "--acceptors", "9"], "acceptors must be from 1 to 5, not 9"),
            (["messages", "--acceptors", "0"], "acceptors must be from 1 to 5, not 0"),
            (["messages", "--values", "0"], "values must be from 1 to 4, not 0"),
            (["messages", "--ballots", "0"], "ballots must be from 1 to 7, not 0"),
            (["messages", "--limit", "5"], "not --limit"),
            (["messages", "--until", "nothing"], "not --until"),
            (["messages", "--variant", "small-quorum"], "not --variant"),
            (["messages", "--engine", "plain"], "not --engine"),
            (["--variant", "nosuch"], "unknown variant 'nosuch'; the closest names .*lists all"),
            (["--quorums", "4,1"], "phase 1 quorum must be from 1 to 3"),
            (["--nodes", "5", "--quorums", "5,0"], "phase 2 quorum must be from 1 to 5"),
            (["--quorums", "3,1", "--variant", "small-quorum"], "only with majorities"),
            (["disk", "--quorums", "3,1", "--recovered", "1"], "only with majorities"),
            (["messages", "--quorums", "3,1"], "not --quorums"),
            (["--protocol", "multi", "--quorums", "3,1"], "only to single-decree"),
        ],
    )
    def test_exits_2_with_message_for_invalid_options(
        self, call: Call, words: list[str], text: str
    ) -> None:
        result = call("explore", *words)
        assert result.exit_code == 2
        assert result.errors.startswith("error: ")
        assert re.search(text, result.errors)
        assert "Traceback" not in result.errors

    @pytest.mark.parametrize("words", [["--engine", "fast"], ["--nodes", "three"], ["tiny", "x"]])
    def test_exits_2_for_malformed_arguments(self, call: Call, words: list[str]) -> None:
        assert call("explore", *words).exit_code == 2

    def test_oversized_model_exits_3_with_partial_result(self, call: Call) -> None:
        """Nine nodes with maximal bounds overflow the 64-bit state during the search."""
        bounds = "--nodes 9 --proposing 9 --values 4 --ballots 7 --crashes 7 --disk-faults 3"
        result = call("explore", *bounds.split(), "--limit", "2000000")
        assert result.exit_code == 3
        output = " ".join(result.output.split())
        assert "too large" in output
        assert "lower a bound" in output
        assert "Rules without a violation so far are unknown." in output


class TestJson:
    def test_json_prints_exactly_one_object(self, call: Call) -> None:
        result = call("explore", *QUICK, "--json")
        (line,) = result.output.splitlines()
        report = json.loads(line)
        assert report.keys() >= KEYS
        assert (report["distinct"], report["generated"], report["depth"]) == (138, 252, 31)
        assert (report["ended"], report["met_bounds"]) == ("complete", ["ballots"])
        assert report["verdicts"]["agreement"] == "holds"
        assert report["steps"] == {"chosen": 18, "learned": 25}
        assert report["seconds"] >= 0

    @pytest.mark.parametrize("engine", ["plain", "arrays"])
    def test_both_engines_report_the_same_counts(self, call: Call, engine: str) -> None:
        report = last_json(call("explore", *QUICK, "--json", "--engine", engine))
        assert (report["distinct"], report["generated"], report["depth"]) == (138, 252, 31)

    def test_bounds_override_a_named_model(self, call: Call) -> None:
        assert last_json(call("explore", "tiny", "--json"))["model"] == "tiny"
        report = last_json(call("explore", "crash", "--nodes", "2", "--whole-steps", "--json"))
        assert report["model"] == ""
        assert (report["nodes"], report["crashes"], report["whole_steps"]) == (2, 1, True)

    def test_json_describes_the_counterexample(self, call: Call) -> None:
        result = call("explore", "--variant", "number-reused", "--json")
        assert result.exit_code == 1
        report = last_json(result)
        assert report["variant"] == "number-reused"
        assert report["first_broken"] == report["first_broken_in_log"] == "R3"
        assert report["verdict"] == "violated"
        assert report["steps"]["R3"] == 3
        assert Path(report["scenario"]).is_file()
        assert (Path(report["folder"]) / "run.json").is_file()

    def test_message_set_model_has_its_own_json(self, call: Call) -> None:
        """The counts equal the published ones."""
        report = last_json(call("explore", "messages", "--json"))
        assert (report["acceptors"], report["values"], report["ballots"]) == (3, 2, 2)
        assert (report["distinct"], report["generated"], report["depth"]) == (3_921, 23_563, 17)
        assert report["complete"] is True


class TestReplay:
    def test_saved_counterexample_reproduces_the_violation(self, call: Call) -> None:
        report = last_json(call("explore", "--variant", "promise-omits-accepted", "--json"))
        words = ["scenario", report["scenario"], "--world", "sim", "--seed", "1"]
        result = call(*words)
        assert result.exit_code == 1, result.output
        assert "Caught: R2 (honest promise) was violated first" in result.output


class TestTerminal:
    @pytest.mark.parametrize("variant", [None, "half-quorum"])
    def test_piped_output_is_plain_and_fits_80_columns(self, variant: str | None) -> None:
        words = QUICK if variant is None else ["--variant", variant]
        done = subprocess.run(
            [sys.executable, "-m", "orchestrator", "explore", *words],
            env=os.environ | {"NO_COLOR": "1", "COLUMNS": "200"},
            capture_output=True,
            check=False,
            text=True,
            timeout=160,
        )
        assert "\x1b" not in done.stdout
        assert not done.stderr
        assert len(done.stdout.splitlines()) > 12
        # Paths are in lines of their own, whole, so that they can be copied.
        lines = [
            line
            for line in done.stdout.splitlines()
            if not line.startswith(("Counterexample: ", "Log: "))
        ]
        assert max(len(line) for line in lines) <= WIDTH

    def test_interrupt_prints_partial_result(
        self, call: Call, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        looked = _SearchWatcher.__call__

        def interrupted(self: _SearchWatcher, counts: Progress) -> bool:
            if counts.depth == 9:
                signal.raise_signal(signal.SIGINT)
            return looked(self, counts)

        monkeypatch.setattr(_SearchWatcher, "__call__", interrupted)
        result = call("explore", "pair")
        assert result.exit_code == 3
        assert "The search was stopped" in result.output
        assert re.search(r"agreement .*unknown", result.output)
        assert "depth 9" in result.output
        assert signal.getsignal(signal.SIGINT) is signal.default_int_handler
