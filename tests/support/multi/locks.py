"""Locks, an election and watches of the real ``etcdctl``, while a cluster's leader fails."""

import base64
import contextlib
import json
import os
import signal
import subprocess
import threading
import time
from collections import Counter

from tests.support.multi.etcdctl import etcdctl as etcdctl_at
from tests.support.node_cluster import PATIENCE_S
from tests.support.watchdog import marked

LOCK_TTL_S = 10
"""etcdctl's default."""
FAULTS = {"kill": "start {}", "isolate": "heal", "replace": None}
"""Each fault, and the command that undoes it."""


class Running:
    """An ``etcdctl`` in the background. ``lines`` holds its output with the times of arrival."""

    def __init__(self, command, environment, stderr=None):
        self.lines = []
        self.process = subprocess.Popen(
            command,
            env=marked(environment),
            stdout=subprocess.PIPE,
            stderr=stderr,
            text=True,
            start_new_session=True,
        )
        self._news = threading.Condition()
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def _read(self):
        with self.process.stdout as output:
            for line in output:
                with self._news:
                    self.lines.append((time.monotonic(), line.rstrip()))
                    self._news.notify_all()

    def wait_until(self, found, limit_s=PATIENCE_S):
        """Return the first true result of a function of the output, or its last false result."""
        with self._news:
            return self._news.wait_for(found, limit_s)

    def wait_for(self, text):
        """Wait for a line."""
        assert self.wait_until(lambda: text in [line for _, line in self.lines]), self.lines

    def output_at_exit(self):
        """Wait until the process has closed its output, and return all of it."""
        self._reader.join(PATIENCE_S)
        return "\n".join(line for _, line in self.lines)

    def changes(self):
        """Return the key, revision, version and arrival time of each event of ``watch -w json``."""
        return [
            (base64.b64decode(kv["key"]).decode(), kv["mod_revision"], kv.get("version", 0), at_s)
            for at_s, line in self.lines
            for kv in (event["kv"] for event in json.loads(line)["Events"])
        ]

    def close(self):
        """Kill the process and the command that it runs."""
        if self.process.returncode is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self._reader.join()


class Etcdctl(contextlib.ExitStack):
    """One ``etcdctl`` program with all of a cluster's endpoints, and its background processes."""

    def __init__(self, program, ports, folder):
        super().__init__()
        self.ports, self._program, self._folder = ports, program, folder
        # The user's own ETCDCTL_ settings and proxies must not apply.
        self._environment = {
            "PATH": os.environ["PATH"],
            "ETCDCTL_API": "3",
            "ETCDCTL_ENDPOINTS": ",".join(f"127.0.0.1:{port}" for port in ports),
            "ETCDCTL_COMMAND_TIMEOUT": "30s",
            "ETCDCTL_DIAL_TIMEOUT": "30s",
        }

    def run(self, *words, given=""):
        """Run a command that must succeed, and return the words of its output."""
        done = subprocess.run(
            [self._program, *words],
            input=given,
            env=self._environment,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        return done.stdout.split()

    def start(self, *words, stderr=None):
        """Run a command in the background."""
        running = Running([self._program, *words], self._environment, stderr)
        self.callback(running.close)
        return running

    def lock(self, name, ttl_s=LOCK_TTL_S):
        """Start a client that prints ``in`` when it has the lock, and keeps it until `unlock`."""
        os.mkfifo(self._folder / name)
        script = f"echo in; cat '{self._folder / name}'"
        return self.start("lock", "--ttl", str(ttl_s), "account", "--", "sh", "-c", script)

    def unlock(self, name, running):
        """End the command of a client that has the lock."""
        (self._folder / name).write_text("")
        assert running.process.wait(PATIENCE_S) == 0

    def entries(self, prefix):
        """Return the entries with a prefix, in etcd's JSON."""
        return json.loads("".join(self.run("get", "--prefix", prefix, "-w", "json"))).get("kvs", [])

    def revision(self):
        """Return the store's current revision."""
        return json.loads("".join(self.run("get", "any", "-w", "json")))["header"]["revision"]

    def wait_for_keys(self, prefix, count):
        """Wait until a prefix has so many keys."""
        deadline_s = time.monotonic() + PATIENCE_S
        while len(self.entries(prefix)) != count:
            assert time.monotonic() < deadline_s, self.entries(prefix)


def show_locks_under_faults(etcdctl, command, leader, faults=tuple(FAULTS)):
    """Hand a lock and a leadership over during each fault, with watches and leases beside them.

    Args:
        command: runs a ``paxos-lab`` command on the cluster.
        leader: returns the name of the cluster's leader.
        faults: the keys of ``FAULTS`` to inject. Each lasts longer than a lock's lease.
    """
    # The cluster may have been used, and then it no longer keeps its first revisions.
    watch_words = ("watch", "--prefix", "config/", f"--rev={etcdctl.revision() + 1}", "-w=json")
    # etcdctl picks a node at random, so with several watches a fault is likely to hit one.
    watches = [etcdctl.start(*watch_words) for _ in "abcd"]
    leases = {}

    def put_leased(key, ttl_s):
        leases[key] = time.monotonic() + ttl_s
        etcdctl.run("put", key, "x", "--lease", etcdctl.run("lease", "grant", str(ttl_s))[1])

    def wait_for_change(key, version):
        for watch in watches:
            assert watch.wait_until(lambda w=watch: (key, version) in [c[::2] for c in w.changes()])

    holder, winner = etcdctl.lock("0"), etcdctl.start("elect", "boss", "0")
    holder.wait_for("in")
    winner.wait_for("0")
    for number, fault in enumerate(faults, 1):
        waiter, rival = etcdctl.lock(str(number)), etcdctl.start("elect", "boss", str(number))
        for prefix in ("account/", "boss/"):
            etcdctl.wait_for_keys(prefix, 2)
        victim = leader()
        put_leased(f"config/before-{fault}", 4)
        command(f"{fault} {victim}")
        if fault == "isolate":
            # Wait until the node refuses calls. A write that it took before would time out.
            etcdctl_at(etcdctl.ports[int(victim[1:]) - 1], "get", "config/", code=1)
        # This lease outlasts the lock's, so the holder must have renewed during the fault.
        put_leased(f"config/during-{fault}", LOCK_TTL_S + 2)
        for _ in range(3):
            etcdctl.run("put", "config/counter", fault)
        wait_for_change(f"config/during-{fault}", 0)
        assert (waiter.lines, rival.lines) == ([], []), fault
        assert len(etcdctl.entries("account/")) == len(etcdctl.entries("boss/")) == 2, fault

        etcdctl.unlock(str(number - 1), holder)
        waiter.wait_for("in")
        winner.process.send_signal(signal.SIGINT)
        rival.wait_for(str(number))
        holder, winner = waiter, rival
        if repair := FAULTS[fault]:
            command(repair.format(victim))
    etcdctl.run("put", "config/end", "x")
    wait_for_change("config/end", 1)

    expected = Counter(("config/counter", index + 1) for index in range(3 * len(faults)))
    expected.update([("config/end", 1), *((key, version) for key in leases for version in (0, 1))])
    for watch in watches:
        changes = watch.changes()
        assert Counter(change[::2] for change in changes) == expected
        assert [change[1] for change in changes] == sorted({change[1] for change in changes})
        assert all(at_s >= leases[key] for key, _, version, at_s in changes if version == 0)


def balance_after_a_paused_holder(etcdctl, *, is_fenced):
    """Let A add 10 and B add 50 to 100. A loses its lock between its read and its write."""

    def enter(running):
        running.wait_for("in")
        (own,) = etcdctl.entries("account/")
        key = base64.b64decode(own["key"]).decode()
        fence = f'create("{key}") = "{own["create_revision"]}"\n' if is_fenced else ""
        return fence, int(etcdctl.run("get", "balance")[1])

    def add(fence, balance, amount):
        etcdctl.run("txn", given=f"{fence}\nput balance {balance + amount}\n\n\n")

    etcdctl.run("put", "balance", "100")
    first = etcdctl.lock(f"a-{is_fenced}", ttl_s=3)
    seen_by_first = enter(first)
    first.process.send_signal(signal.SIGSTOP)
    second = etcdctl.lock(f"b-{is_fenced}")
    add(*enter(second), 50)
    etcdctl.unlock(f"b-{is_fenced}", second)
    add(*seen_by_first, 10)
    return int(etcdctl.run("get", "balance")[1])
