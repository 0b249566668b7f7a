"""Acceptor trials pass correct acceptors and report each mistake with its shortest sequence."""

import os
import shutil

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.trial.acceptor import checks, kill_at_write, power_loss, sequences
from orchestrator.trial.report import Outcome
from tests.support.skips import missing_tool
from tests.support.thorough import THOROUGH, if_thorough
from tests.support.trial.bounds import few_sequences, one_crash
from tests.support.trial.programs import EXAMPLES, HERE, javascript, lab_node, python, trial


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def _check(part, name):
    """Run a part on an example, on `lab [VARIANT]`, or on the test acceptor with switches."""
    match name.split():
        case ["acceptor.py"]:
            return part(trial(python(EXAMPLES / name)))
        case _ if name.endswith(".js"):
            return part(trial(javascript(EXAMPLES / name)))
        case ["lab", *variant]:
            return part(trial(lab_node(*variant), ["Propose"]))
        case switches:
            return part(trial(python(HERE / "acceptor.py", *switches)))


def _checked(part, name):
    result = _check(part, name)
    if result.detail.startswith("needs "):
        missing_tool(result.detail)
    return result


# Both examples, and for the full list the storage designs that test_power_loss.py also has.
DISKS = ["acceptor.py", "acceptor.js", *if_thorough("sqlite", "sqlite wal", "log literal", "lab")]


@pytest.mark.parametrize(
    ("part", "name"),
    [
        *(
            (checks.short_sequences, name)
            for name in [DISKS[0], "log parliament busy", *if_thorough(*DISKS[1:], "threads")]
        ),
        *((checks.power_lost, name) for name in DISKS),
        *((checks.killed_at_write, name) for name in DISKS[: None if THOROUGH else 1]),
        # The power-loss cases also kill at the reply, so one case is enough here.
        (checks.killed_at_reply, "threads"),
        (checks.longer_sequences, "log literal"),
    ],
)
def test_correct_acceptor_passes(part, name, monkeypatch):
    # The example in Python gets the complete parts.
    if name != DISKS[0]:
        few_sequences(monkeypatch)
        one_crash(monkeypatch)
    result = _checked(part, name)
    assert result.outcome is Outcome.KEPT, result


@pytest.mark.parametrize(
    ("part", "name", "rule", "row_count"),
    [
        (checks.short_sequences, "log keeps-nothing", "R2", 3),
        *if_thorough(
            (checks.short_sequences, "log omits-pair", "R2", 2),
            (checks.short_sequences, "log greater", "useless", 2),
        ),
        (checks.short_sequences, "nonsense", "contract", 1),
        (checks.short_sequences, "raises", "contract", 1),
        (checks.longer_sequences, "log third-spoils", "R2", None),
        *if_thorough((checks.short_sequences, "lab accept-below-promise", "R1", 2)),
        *if_thorough(
            (checks.short_sequences, "lab promise-not-raised", "R2", 3),
            (checks.short_sequences, "lab promise-omits-accepted", "R2", 2),
            (checks.short_sequences, "lab promised-as-accepted", "R2", 3),
            (checks.short_sequences, "lab strict-accept", "useless", 2),
            (checks.short_sequences, "lab accepts-once", "useless", 3),
            (checks.short_sequences, "lab promise-forgotten", "R1", 3),
            (checks.short_sequences, "lab accepted-forgotten", "R2", 3),
        ),
    ],
)
def test_faulty_acceptor_fails_with_shortest_sequence(part, name, rule, row_count):
    result = _checked(part, name)
    assert (result.outcome, result.rule) == (Outcome.BROKEN, rule), result
    assert row_count in (None, len(result.story)), result


@pytest.mark.parametrize(
    ("part", "name", "advice"),
    [
        (checks.killed_at_reply, "saves-late", "Save first"),
        *(
            (checks.power_lost, name, "fsync")
            for name in ("no-fsync", *if_thorough("log no-fsync", "sqlite no-fsync"))
        ),
        (checks.killed_at_write, "in-place", "temporary file"),
    ],
)
def test_durability_mistake_fails_with_advice(part, name, advice):
    """These checks race with the program or the kernel, so they get several attempts."""
    results = (_checked(part, name) for _ in range(10))
    assert advice in next(result.sentence for result in results if result.outcome is Outcome.BROKEN)


@pytest.mark.parametrize(
    ("part", "right", "wrong"),
    [
        (checks.power_lost, "fs.fsyncSync(file);", ""),
        (checks.short_sequences, "longs: Number,", "longs: String,"),
        *if_thorough(
            (checks.killed_at_write, "`${place}.new`", "place"),
        ),
    ],
)
def test_faulty_javascript_acceptor_fails(part, right, wrong, tmp_path):
    shutil.copy(EXAMPLES / "paxos.proto", tmp_path)
    (tmp_path / "a.js").write_text((EXAMPLES / "acceptor.js").read_text().replace(right, wrong))
    assert _checked(part, str(tmp_path / "a.js")).outcome is Outcome.BROKEN


def test_failure_report_uses_simple_ballots_and_saves_a_run():
    result = _checked(checks.short_sequences, "log forgets-pair")
    assert result.explanation_rows(80)[:4] == [
        "The acceptor forgets the proposal it accepted when it is killed.",
        "  1. Accept(1.g1, 'apple')   Accepted",
        "  2. killed, then restarted",
        "  3. Prepare(2.g1)           Promise, nothing accepted yet",
    ]
    checked = CliRunner().invoke(app, ["check", str(result.run)])
    assert checked.exit_code == 1
    assert "reports nothing" in " ".join(checked.output.split())


@pytest.mark.parametrize(
    ("name", "hint"),
    [
        ("log as-text", "Ballots are ordered by round"),
        *if_thorough(("log round-alone", "Ballots are ordered by round")),
        ("log one-instance", "each instance has its own state"),
    ],
)
def test_failure_that_simple_rerun_misses_gets_a_hint(name, hint):
    """The way in which a failure resists reproduction suggests its cause."""
    result = _checked(checks.short_sequences, name)
    assert result.outcome is Outcome.BROKEN
    assert hint in result.sentence


def test_sequence_generator_covers_every_combination():
    """The count is ballot orders (13, 51) times request kinds times kill positions."""
    assert [len(set(sequences.every(n))) for n in (1, 2, 3, 4)] == [6, 72, 13 * 8 * 4, 51 * 16 * 8]


def test_part_without_system_support_is_not_checked(monkeypatch):
    """This happens on tmpfs and without strace."""
    monkeypatch.setattr(power_loss, "_dirty_count", lambda _: 0)
    monkeypatch.setenv("PATH", "/nowhere")
    assert not kill_at_write.works()
    assert _check(checks.power_lost, "no-fsync").outcome is Outcome.NOT_CHECKED
    assert _check(checks.killed_at_write, "in-place").outcome is Outcome.NOT_CHECKED


@pytest.mark.parametrize("size", [0, 10, 4096, 300_000])
def test_power_loss_keeps_synced_record_in_a_page_that_is_dirty_again(tmp_path, size):
    """O_DSYNC syncs the record's own pages, and no others."""
    if not power_loss.can_be_lost(tmp_path):
        pytest.skip("this system shows no unsynced pages")
    log = tmp_path / "log"
    log.write_bytes(bytes(size))
    with power_loss.Power(tmp_path) as supply:
        for flags, data in ((os.O_DSYNC, b"record"), (0, b"note")):
            file = os.open(log, os.O_WRONLY | os.O_APPEND | flags)
            os.write(file, data)
            os.close(file)
        supply.lose()
    assert log.read_bytes()[size:].startswith(b"record")
