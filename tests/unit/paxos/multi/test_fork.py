"""A ``paxos.multi.Node`` in a process that was forked from the one that created it."""

import asyncio
import multiprocessing

import pytest

from paxos import multi
from tests.support.multi.library_nodes import reserved_addresses

LIMIT_S = 20
CALLS = {
    "submit": [b"job"],
    "put": ["key", "value"],
    "get": ["key"],
    "delete": ["key"],
    "cas": ["key", None, "value"],
    "backup": ["unused.backup"],
    "serve_forever": [],
}

pytestmark = pytest.mark.filterwarnings("ignore:.*use of fork:DeprecationWarning")


@pytest.fixture
def node(tmp_path):
    with reserved_addresses(1) as addresses:
        yield multi.Node(1, addresses, tmp_path, cluster="test", create=True)


def run_forked(work):
    worker = multiprocessing.get_context("fork").Process(target=work)
    worker.start()
    worker.join(LIMIT_S)
    exit_code = worker.exitcode
    worker.kill()
    worker.join()
    assert exit_code == 0


def fork_while_running(node, work):
    """Call ``work`` with the node's loop in a forked worker. The node must keep serving."""

    async def main():
        async with node:
            assert (await node.put("key", "before")).status == "ok"
            loop = asyncio.get_running_loop()
            run_forked(lambda: work(loop))
            assert (await node.get("key")).value == "before"

    asyncio.run(main())


def test_call_that_a_worker_passes_to_the_nodes_loop_names_the_fork(node):
    def work(loop):
        for name, arguments in CALLS.items():
            with pytest.raises(RuntimeError, match="fork"):
                asyncio.run_coroutine_threadsafe(getattr(node, name)(*arguments), loop).result()

    fork_while_running(node, work)


def test_method_that_was_bound_before_the_fork_names_it_on_the_workers_loop(node):
    methods = {name: getattr(node, name) for name in CALLS}

    def work(_):
        for name, arguments in CALLS.items():
            with pytest.raises(RuntimeError, match="fork"):
                asyncio.run(methods[name](*arguments))

    fork_while_running(node, work)


def test_worker_leaves_the_block_without_waiting_for_the_parents_thread(node):
    fork_while_running(node, lambda _: asyncio.run(node.__aexit__(None, None, None)))


def test_node_that_was_only_created_before_the_fork_runs_in_the_worker(node):
    async def main():
        async with node:
            assert (await node.put("key", "value")).status == "ok"

    run_forked(lambda: asyncio.run(main()))
