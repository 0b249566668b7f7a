"""The files that a part of ``try --kv`` leaves in its run directory."""

from pathlib import Path

from orchestrator.trial._kv.cluster import Cluster
from orchestrator.trial._output import Excerpt
from orchestrator.trial.report import Result
from paxos.checker._registers import History, Violation, to_edn


def save(cluster: Cluster, folder: Path, result: Result, violation: Violation | None) -> None:
    """Write the files of a part that has ended."""
    del result, violation
    history = History(cluster.clients.operations, cluster.faults)
    (folder / "history.edn").write_text(to_edn(history), encoding="utf-8")
    (folder / "messages.log").write_bytes(cluster.journal.read())
    for name, node in cluster.nodes.items():
        output = node.process.output()
        assert isinstance(output, Excerpt), "a local process keeps its complete output"
        (folder / f"{name}.stderr").write_bytes(output.complete)
