"""The ``fuzz --protocol multi`` command."""

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.utils.paths import HOME_VARIABLE
from paxos.checker import check_path
from paxos.simulator.multi.coverage import COUNTED


def _fuzz(home, *arguments):
    words = ["fuzz", "--protocol", "multi", "--jobs", "1", *arguments]
    return CliRunner().invoke(app, words, env={HOME_VARIABLE: str(home)})


class TestFuzzMulti:
    def test_a_clean_run_prints_its_counts_and_how_to_repeat_it(self, tmp_path):
        result = _fuzz(tmp_path, "--seeds", "1..2")
        assert result.exit_code == 0
        assert "operations checked" in result.output
        assert result.output.splitlines()[1].startswith("Safety held in 2 random runs")
        assert " 0 seeds\n" not in result.output
        assert "multi" in result.output.partition("Again:")[2]

    def test_replace_counts_replacements_and_is_part_of_the_repeat_command(self, tmp_path):
        output = _fuzz(tmp_path, "--seeds", "2..2", "--replace").output
        assert re.search(r"replacements finished +[1-9]", output)
        assert "--replace" in output.partition("Again:")[2]

    def test_reconfigure_counts_changes_and_is_part_of_the_repeat_command(self, tmp_path):
        output = _fuzz(tmp_path, "--seeds", "1..1", "--reconfigure").output
        assert re.search(r"changes of the voters +[1-9]", output)
        assert "--reconfigure" in output.partition("Again:")[2]

    def test_short_epochs_counts_full_epochs_and_is_part_of_the_repeat_command(self, tmp_path):
        output = _fuzz(tmp_path, "--seeds", "1..1", "--short-epochs").output
        assert re.search(r"full epochs ended +[1-9]", output)
        assert "--short-epochs" in output.partition("Again:")[2]

    def test_the_summary_names_the_rare_events_that_no_seed_reached(self, tmp_path):
        report = json.loads(_fuzz(tmp_path, "--seeds", "1..1", "--json").stdout)
        assert report["unseen"] == [name for name, count in report["totals"].items() if not count]
        text = " ".join(_fuzz(tmp_path, "--seeds", "1..1").output.split())
        assert COUNTED[report["unseen"][0]] in text.partition("Not seen in any seed")[2]

    @pytest.mark.parametrize("jobs", ["1", "2"])
    def test_time_limit_ends_the_run_after_the_current_seed(self, tmp_path, jobs):
        """With two jobs, further seeds are already queued when the time is up."""
        result = _fuzz(tmp_path, "--seeds", "1..99", "--time", "0.02", "--jobs", jobs)
        assert re.search(r"^[01] seeds, ", result.output, re.MULTILINE), result.output

    def test_a_failure_is_shrunk_and_saved_as_a_run_that_can_be_checked(self, tmp_path):
        result = _fuzz(tmp_path, "--seeds", "1..5", "--variant", "leader-reads-alone", "--json")
        assert result.exit_code == 1
        failure = json.loads(result.stdout)["found"]
        assert failure["rule"] == "L3"
        assert failure["commands"] < failure["commands_before"]
        folder = Path(failure["folder"])
        assert check_path(folder).violations[0].rule == "L3"
        assert (folder / "steps.txt").read_text().splitlines() == failure["steps"]

    @pytest.mark.parametrize(
        ("arguments", "text"),
        [
            (["--recover"], "only to single-decree Paxos"),
            (["--replace", "--protocol", "single"], "only to Multi-Paxos"),
            (["--reconfigure", "--protocol", "single"], "only to Multi-Paxos"),
            (["--short-epochs", "--protocol", "single"], "only to Multi-Paxos"),
            (["--short-epochs", "--world", "local"], "--short-epochs applies only to the sim"),
            (["--world", "local"], "--jobs applies only to the simulator"),
            (["--variant", "ignore-accepted"], "Multi-Paxos has no variant"),
        ],
    )
    def test_an_option_of_the_other_protocol_is_refused(self, tmp_path, arguments, text):
        assert text in str(_fuzz(tmp_path, *arguments).exception)
