"""``try --skeleton`` writes a program whose failures guide the user to a passing acceptor."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.trial import PARTS, try_command
from orchestrator.trial.acceptor import checks
from orchestrator.trial.report import Outcome
from orchestrator.trial.skeleton import LANGUAGES, write_skeleton
from orchestrator.utils.errors import LabError
from orchestrator.utils.resources import CODE
from tests.support.thorough import THOROUGH
from tests.support.trial import programs
from tests.support.trial.bounds import few_sequences, one_crash

# The code that each FILL comment asks for, in order.
FILLINGS = {
    "python": (
        """if is_below(request.ballot, state.promised):
    return pb.AcceptReply(nack=pb.Nack(ballot=request.ballot, promised=state.promised))
state.promised.CopyFrom(request.ballot)
state.accepted.CopyFrom(pb.Proposal(ballot=request.ballot, value=request.value))""",
        """if is_below(request.ballot, state.promised):
    return pb.PrepareReply(nack=pb.Nack(ballot=request.ballot, promised=state.promised))
state.promised.CopyFrom(request.ballot)""",
        """with open(FOLDER / "new", "wb") as file:
    file.write(state.SerializeToString())
    file.flush()
    os.fsync(file)
os.rename(FOLDER / "new", FOLDER / str(instance))
os.fsync(folder := os.open(FOLDER, os.O_RDONLY))
os.close(folder)""",
        """if (FOLDER / str(instance)).exists():
    return pb.InstanceStatus.FromString((FOLDER / str(instance)).read_bytes())""",
    ),
    "js": (
        """if (isBelow(ballot, state.promised))
  return reply(null, { nack: { ballot, promised: state.promised } });
state.promised = ballot;
state.accepted = { ballot, value };""",
        """if (isBelow(ballot, state.promised))
  return reply(null, { nack: { ballot, promised: state.promised } });
state.promised = ballot;""",
        """const sync = (at) => { const it = fs.openSync(at); fs.fsyncSync(it); fs.closeSync(it); };
fs.writeFileSync(`${folder}/new`, JSON.stringify(state));
sync(`${folder}/new`);
fs.renameSync(`${folder}/new`, `${folder}/${instance}`);
sync(folder);""",
        """const file = `${folder}/${instance}`;
if (fs.existsSync(file)) return JSON.parse(fs.readFileSync(file));""",
    ),
}


def filled(language, folder, count):
    """Write the skeleton, complete its first ``count`` places, and return it as a program."""
    write_skeleton(language, folder)
    (file,) = folder.glob("acceptor.*")
    text = file.read_text()
    for number, filling in enumerate(FILLINGS[language][:count], 1):
        place = re.search(rf"^( *)(#|//) FILL {number}:.*\n", text, re.MULTILINE)
        text = text.replace(place[0], "".join(f"{place[1]}{r}\n" for r in filling.split("\n")))
    file.write_text(text)
    return (programs.python if language == "python" else programs.javascript)(file)


@pytest.fixture(autouse=True)
def _home(tmp_path_factory, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path_factory.mktemp("home")))


@pytest.mark.parametrize("language", FILLINGS)
@pytest.mark.parametrize(
    ("count", "story"),
    [(0, "Accept Prepare"), (1, r"Prepare \w+"), (2, r"\w+ killed \w+")],
)
def test_each_failure_points_to_the_next_fill(language, count, story, tmp_path):
    """First Accept fails, then Prepare. Once both are correct, only a kill makes it fail."""
    result = checks.short_sequences(programs.trial(filled(language, tmp_path, count)))
    assert result.outcome is Outcome.BROKEN
    first_words = (re.match(r"\w+", step)[0] for step in result.story)
    assert re.fullmatch(story, " ".join(first_words)), result


@pytest.mark.parametrize("language", FILLINGS if THOROUGH else ["js"])
def test_completed_skeleton_passes(language, tmp_path, monkeypatch):
    few_sequences(monkeypatch)
    one_crash(monkeypatch)
    trial = programs.trial(filled(language, tmp_path, 4))
    assert checks.short_sequences(trial).outcome is Outcome.KEPT
    assert checks.power_lost(trial).outcome in {Outcome.KEPT, Outcome.NOT_CHECKED}


@pytest.mark.parametrize("language", LANGUAGES)
def test_skeleton_has_proto_file_four_fills_and_a_command(language, tmp_path):
    folder = tmp_path / "new" / "mine"
    done = CliRunner().invoke(try_command, ["--skeleton", language, str(folder)])
    assert done.exit_code == 0, done.output
    (proto,) = folder.rglob("paxos.proto")
    assert proto.read_bytes() == (CODE / "proto/node/wire/paxos.proto").read_bytes()
    frame = folder / re.search(r"FILL in (\S+):", done.output)[1]
    assert sorted(re.findall(r"FILL (\d):", frame.read_text())) == list("1234")
    assert "paxos-lab try -- " in done.output
    assert ("was not run" in done.output) == (language not in FILLINGS)


def test_instructions_change_directory_only_if_their_commands_need_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    instructions = write_skeleton("python", Path("my node"))
    assert instructions.index("    cd 'my node'\n") < instructions.index("python3 -m venv")
    assert "    cd " not in write_skeleton("python", Path())
    assert "    cd " not in write_skeleton("classes", Path("exercises"))


@pytest.mark.parametrize(
    ("name", "said"), [("paxos.proto", "already contains paxos.proto"), ("src", "cannot write")]
)
def test_existing_file_is_kept_and_nothing_is_written(name, said, tmp_path):
    (tmp_path / name).write_text("mine")
    with pytest.raises(LabError, match=said):
        write_skeleton("rust", tmp_path)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {name: "mine"}


@pytest.mark.parametrize("more", [["--json"], ["--image", "mine"], ["--", "node", "a.js"]])
def test_skeleton_rejects_other_arguments(more, tmp_path):
    done = CliRunner().invoke(try_command, ["--skeleton", "js", str(tmp_path), *more])
    assert done.exit_code == 2
    assert not any(tmp_path.iterdir())


def test_docs_show_the_code_that_is_tested_here():
    text = (CODE / "docs/how-to/test-your-implementation.md").read_text(encoding="utf-8")
    shown = re.findall(r"```python\n(.*?)\n```", text, re.DOTALL)
    assert shown
    assert set(shown) <= set(FILLINGS["python"])
    reference = (CODE / "docs/how-to/test-your-implementation.md").read_text(encoding="utf-8")
    assert all(f"| `{part.name}` |" in reference for part in PARTS)
