"""Preflight check that a command's result will be about the code in the project directory."""

from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.errors import LabError
from orchestrator.utils.option_hints import local_processes
from paxos.worlds import WorldName


def need_current_code(spec: ClusterSpec) -> None:
    """Refuse the containers of ``up`` if the code has changed since their image was built.

    Local processes need no check, because each scenario or benchmark starts them again.

    Raises:
        LabError: the containers have older code.
    """
    if spec.world != WorldName.DOCKER:
        return
    from orchestrator.backends.docker.images import container_code  # noqa: PLC0415 - slow to load

    if outdated := container_code.containers_warning(spec):
        raise LabError(f"{outdated} Or use {local_processes()}")
