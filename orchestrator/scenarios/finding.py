"""Finding the file of a scenario that the user has named."""

from pathlib import Path

from orchestrator.scenarios.catalog import BROKEN, FOLDER, scenario_names
from orchestrator.scenarios.multi_catalog import BROKEN_MULTI, multi_paths
from orchestrator.scenarios.suggestions import similar_scenario
from orchestrator.utils.errors import LabError


def has_yaml_suffix(name: str) -> bool:
    """Return whether a name ends in ``.yaml`` or ``.yml``, in any letter case."""
    return name.lower().endswith((".yaml", ".yml"))


def find_scenario(name: str) -> Path:
    """Return the path of a scenario, given a bundled scenario's name or a file name.

    Raises:
        LabError: it does not exist. The message suggests a name or lists all of them.
    """
    requested = Path(name)
    if has_yaml_suffix(name):
        if not requested.exists() and (advice := _suggestion(requested)):
            raise LabError(f"{name} cannot be read: there is no such file{advice}")
        return requested
    for folder in (FOLDER, BROKEN, BROKEN_MULTI):
        path = folder / f"{name}.yaml"
        if path.is_file():
            return path
    if multi := multi_paths().get(name):
        return multi
    if advice := _suggestion(requested):
        raise LabError(f"there is no scenario {name!r}{advice} `paxos-lab list --all` shows all")
    raise LabError(
        f"there is no scenario {name!r}; choose from {', '.join(scenario_names())}; "
        f"for Multi-Paxos, from {', '.join(multi_paths())}; or give the path of a .yaml file. "
        "`paxos-lab list --all` also shows the scenarios of broken variants"
    )


def _suggestion(requested: Path) -> str:
    """Return the end of an error message that suggests a similar name, if there is one."""
    nearby = (path for path in requested.parent.glob("*") if has_yaml_suffix(path.name))
    similar = similar_scenario(requested.stem, nearby)
    return "" if similar is None else f"; did you mean {similar}?"
