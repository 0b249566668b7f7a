"""A library service, run by the deployment guide's commands, with folders for hosts and no systemd."""

import re
import shlex
import shutil
import subprocess
import sys
from contextlib import ExitStack

import pytest

from tests.support.multi.library_nodes import reserved_addresses

pytestmark = pytest.mark.cold

NODES = (1, 2, 3)
ADDED_NODE = 4


class Hosts:
    """Runs the guide's blocks. Only paths, addresses, node numbers and users are replaced."""

    def __init__(self, root, folder, addresses, stack):
        guide = (root / "docs/how-to/operate-a-service.md").read_text(encoding="utf-8")
        self._blocks = re.findall(r"(?s)```sh\n(.*?)```", guide)
        self.start_command, self.join_command = re.findall(r"ExecStart=((?:.*\\\n)*.*)", guide)
        (script,) = re.findall(r"(?s)```python\n(.*?)```", guide)
        self._folder, self._addresses, self._stack = folder, addresses, stack
        self._services = {}
        for node in (*NODES, ADDED_NODE):
            self.path(node, "srv/tickets").mkdir(parents=True)
            self.path(node, "opt/tickets").mkdir(parents=True)
            shutil.copy(root / "examples/tickets.py", self.path(node, "opt/tickets"))
            self.path(node, "opt/tickets/save_survivors.py").write_text(script, encoding="utf-8")

    def path(self, node, name):
        return self._folder / f"host{node}" / name

    def block(self, words):
        """Return the one block that has these words."""
        (block,) = (block for block in self._blocks if words in block)
        return block

    def paste(self, node, words):
        """Run the one block that has these words, and return its output."""
        return self.run(node, self.block(words))

    def run(self, node, script):
        command = ["bash", "-ec", self._adapted(node, script)]
        done = subprocess.run(
            command, cwd=self._folder, capture_output=True, text=True, timeout=90, check=False
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    def start(self, *nodes):
        for node in nodes:
            unit_command = self.join_command if node == ADDED_NODE else self.start_command
            command = ["bash", "-c", self._adapted(node, f"exec {unit_command}")]
            self._services[node] = self._stack.enter_context(subprocess.Popen(command))
            self._stack.callback(self._services[node].kill)
        for node in nodes:
            assert self.paste(node, "/health") == "ok\n"

    def stop(self, *nodes):
        for node in nodes:
            self._services[node].terminate()
            self._services[node].wait(60)

    def _adapted(self, node, script):
        http = self._addresses[ADDED_NODE + node - 1]
        script = re.sub(r"sudo( -u tickets)? | -o tickets", "", script)
        script = script.replace("/opt/tickets/bin/python", shlex.quote(sys.executable))
        script = re.sub(r"(?<= )/(opt|srv)/", lambda m: f"{self.path(node, m[1])}/", script)
        script = re.sub(
            r"\.py (\w+) \d", rf".py \1 {node} --http-port {http.split(':')[1]}", script
        )
        script = re.sub(r"10\.0\.0\.(\d):9000", lambda m: self._addresses[int(m[1]) - 1], script)
        script = script.replace("--max-time 5", "--retry 60 --retry-delay 1 --retry-connrefused")
        return script.replace("127.0.0.1:8001", http)


@pytest.mark.needs("curl")
@pytest.mark.needs("openssl")
def test_cluster_is_created_repaired_changed_backed_up_and_restored(root, tmp_path):
    with reserved_addresses(8) as addresses, ExitStack() as stack:
        hosts = Hosts(root, tmp_path, addresses, stack)
        hosts.paste(1, "openssl")
        for node in NODES:
            hosts.paste(node, "install -m 400")
            hosts.paste(node, ".py create")
        hosts.start(*NODES)
        assert hosts.paste(1, "/alice") == "1\n"

        hosts.stop(1)
        shutil.rmtree(hosts.path(1, "srv/tickets/data"))
        hosts.paste(1, ".py rejoin")
        hosts.start(1)
        kept = shutil.move(hosts.paste(1, "POST").strip(), tmp_path)

        hosts.paste(ADDED_NODE, "install -m 400")
        join_ticket, _ = hosts.paste(1, "/members/4").split("@")
        assert f"--join-ticket {join_ticket}@" in hosts.join_command
        hosts.start(ADDED_NODE)
        assert hosts.paste(1, "DELETE") == "ok\n"

        hosts.stop(*NODES, ADDED_NODE)
        for node in NODES:
            shutil.rmtree(hosts.path(node, "srv/tickets/data"))
            shutil.copy(kept, hosts.path(node, "srv/tickets/restore.backup"))
            hosts.paste(node, ".py restore")
        hosts.start_command = hosts.start_command.replace("tickets-a41f", "tickets-b52c")
        hosts.start(*NODES)
        assert hosts.run(2, "curl --fail -X PUT 127.0.0.1:8001/tickets/bob") == "2\n"
        assert hosts.paste(1, "POST").endswith("data.backup\n")

        hosts.stop(*NODES)
        hosts.paste(1, "save_survivors.py")
        survivors = hosts.path(1, "srv/tickets/survivors.backup")
        for node in NODES:
            shutil.rmtree(hosts.path(node, "srv/tickets/data"))
            shutil.copy(survivors, hosts.path(node, "srv/tickets/restore.backup"))
            hosts.run(node, hosts.block(".py restore").replace("tickets-b52c", "tickets-c63d"))
        hosts.start_command = hosts.start_command.replace("tickets-b52c", "tickets-c63d")
        hosts.start(*NODES)
        assert hosts.run(3, "curl --fail -X PUT 127.0.0.1:8001/tickets/carol") == "3\n"
