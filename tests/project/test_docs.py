"""The docs match the code."""

import re
import subprocess
from pathlib import Path

import pytest
from ruamel.yaml import YAML

from orchestrator.course.assets.stories import list_stories
from paxos.events.__main__ import reference
from paxos.events.event_format import CATALOGUE
from tests.support.paths import ROOT


def test_the_log_format_document_lists_every_event_as_the_catalogue_has_it() -> None:
    """``docs/reference/log-format.md`` ends with the catalogue's reference (``python -m paxos.events``)."""
    document = (ROOT / "docs/reference/log-format.md").read_text(encoding="utf-8")
    assert document.split("## Events\n\n", 1)[1] == reference()


def test_every_field_of_an_event_is_in_its_row_or_above_its_table() -> None:
    documented = {}
    for section in reference().split("### ")[1:]:
        shared = section.partition("|")[0]
        for events, fields in re.findall(r"^\| (`.*?) \|(.*?)\|", section, re.MULTILINE):
            for event in re.findall(r"\w+", events):
                documented[event] = set(re.findall(r"`(.*?)`", shared + fields))
    assert documented.keys() == CATALOGUE["events"].keys()
    for event, entry in CATALOGUE["events"].items():
        assert entry["fields"].keys() <= documented[event], event


def _fenced(document: Path) -> list[str]:
    """The command lines in a document's ``sh`` blocks."""
    blocks = re.findall(r"```sh\n(.*?)```", document.read_text(encoding="utf-8"), re.DOTALL)
    return [line for block in blocks for line in block.splitlines()]


def _targets() -> set[str]:
    makefile = (ROOT / "Makefile").read_text(encoding="utf-8")
    return set(re.findall(r"^([a-z][a-z-]*(?:%)?):.*## ", makefile, re.MULTILINE))


def _make(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["make", *words], cwd=ROOT, capture_output=True, text=True, check=False)


def test_every_make_command_in_the_readme_is_a_target() -> None:
    commands = [line.split() for line in _fenced(ROOT / "README.md") if line.startswith("make ")]
    assert ["make", "demo"] in commands
    assert ["make", "test"] in commands
    for command in commands:
        dry = _make("--dry-run", *command[1:])
        assert dry.returncode == 0, dry.stderr


def test_a_workflow_job_runs_the_container_commands_of_the_readme() -> None:
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    section = readme.split("## Partition a cluster of containers")[1].split("\n## ")[0]
    commands = re.findall(r"^(?:\$ )?(make .*)$", section, re.MULTILINE)
    assert "make up" in commands
    assert commands[-1] == "make down", "the tutorial's local nodes need the containers' ports"
    steps = YAML(typ="safe").load(ROOT / ".github/workflows/test.yml")["jobs"]["containers"][
        "steps"
    ]
    assert {step["run"] for step in steps if "run" in step} == set(commands)


def test_make_help_all_lists_every_target_that_a_user_may_call() -> None:
    """``make help-all`` is made of the targets' own comments, so none is left out."""
    listed = _make("help-all").stdout
    for target in _targets():
        assert re.search(rf"^ +make {target.replace('%', 'NAME')} ", listed, re.MULTILINE), target
    phony = set(
        re.findall(
            r"^\.PHONY: (.*)$", (ROOT / "Makefile").read_text(encoding="utf-8"), re.MULTILINE
        )
    )
    assert {name for names in phony for name in names.split()} <= _targets()


def test_every_file_and_heading_that_a_document_links_to_exists() -> None:
    documents = [*sorted(ROOT.glob("*.md")), *sorted((ROOT / "docs").rglob("*.md"))]
    assert len(documents) > 4
    for document in documents:
        links = re.findall(r"\]\(([^)#:]*)(?:#([\w-]+))?\)", document.read_text(encoding="utf-8"))
        for name, heading in links:
            target = document.parent / name if name else document
            assert target.exists(), f"{document.name} links to {name}"
            if heading:
                assert heading in _anchors(target), f"{document.name} links to {name}#{heading}"


def test_every_scenario_of_the_introduction_has_a_link_to_its_story():
    """A reader of a published site has no clone in which to run the commands."""
    page = ROOT / "docs/explanation/paxos.md"
    scenarios = re.findall(r"scenario[- ](\S+)", "\n".join(_fenced(page)))
    linked = re.findall(r"#story=([\w-]+)", page.read_text(encoding="utf-8"))
    scenario_of = {story["name"]: story["scenario"] for story in list_stories()}
    assert scenarios
    assert [scenario_of[name] for name in linked] == scenarios


def test_every_page_that_the_product_names_exists():
    """Help texts, errors and comments name pages by their path, which no link check follows."""
    folders = ("paxos", "node", "orchestrator", "proto", "scenarios", "examples", "web")
    grep = subprocess.run(
        ["grep", "-rhoIE", "--exclude-dir=node_modules", r"docs/[a-z/-]+\.md", *folders],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=True,
    )
    pages = set(grep.stdout.split())
    assert "docs/how-to/test-your-store.md" in pages
    assert [page for page in pages if not (ROOT / page).exists()] == []


def _anchors(document: Path) -> set[str]:
    headings = re.findall(r"^#+ (.*)$", document.read_text(encoding="utf-8"), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.parametrize(
    "pages", ["docs/internals/**/*.md", "docs/explanation/*.md", "CONTRIBUTING.md"]
)
def test_source_paths_in_the_docs_exist(pages: str) -> None:
    text = "".join(page.read_text(encoding="utf-8") for page in ROOT.glob(pages))
    paths = set(re.findall(r"`((?:paxos|node|orchestrator|proto|web|tests)/[\w/.-]*)`", text))
    assert len(paths) > 5
    assert [path for path in paths if not (ROOT / path).exists()] == []
