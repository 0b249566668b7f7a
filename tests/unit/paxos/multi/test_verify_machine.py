"""``verify_machine``, and a node's own check of each restore."""

import os
import re
import subprocess
import sys
from functools import partial
from importlib import import_module

import pytest

from paxos import multi
from paxos.multi.verify.other_process import check_in_other_process
from paxos.multi.verify.sample import Sample
from tests.support.library_scripts import SCRIPTS
from tests.support.multi.machines.clubs import (
    YEAR_READERS,
    AsyncRestore,
    ClassMethodRestore,
    Club,
    ConvertsGivenTimes,
    DrainingSnapshot,
    ExitsElsewhere,
    FailingSnapshot,
    IdleRestore,
    JoinsWithTheYear,
    MergingRestore,
    NeedsAJoinFirst,
    PartialRestore,
    RaisingApply,
    RandomApply,
    ReadsTheYear,
    ReturnsACopy,
    SetOrder,
    SharedNotes,
    SharedState,
    ShortHistory,
    StaleSnapshot,
    StampedWithTheYear,
    TextSnapshot,
)
from tests.support.multi.machines.queues import DropsEmptyQueues, Queues

COMMANDS = [b"join ann", b"join bo", b"join cleo", b"join dirk", b"join eve", b"pick", b"list"]


@pytest.mark.parametrize(
    ("kind", "cause"),
    [
        (ClassMethodRestore, "restore returns the state"),
        (AsyncRestore, "restore is async"),
        (IdleRestore, "restore does not assign"),
        (MergingRestore, "restore adds to the old state"),
        (StaleSnapshot, "snapshot returns an old copy"),
        (DrainingSnapshot, "snapshot changes the state"),
        (TextSnapshot, "encode"),
        (RaisingApply, "return each error as a result"),
        (RandomApply, "randomness"),
        (SharedState, "share state"),
        (SetOrder, "order of a set"),
        (ReadsTheYear, "the clock"),
    ],
)
def test_mistake_is_named_with_its_likely_cause(kind, cause):
    with pytest.raises(AssertionError, match=rf"(?s)^{kind.__name__}\..*Likely cause: .*{cause}"):
        multi.verify_machine(kind, COMMANDS)


@pytest.mark.filterwarnings("ignore:.*utcnow:DeprecationWarning")
@pytest.mark.parametrize("reader", YEAR_READERS)
def test_each_way_to_read_the_clock_is_found(reader):
    with pytest.raises(AssertionError, match="later clock"):
        multi.verify_machine(partial(JoinsWithTheYear, reader), [b"join ann", b"pick"])


def test_machine_that_only_converts_given_times_passes():
    multi.verify_machine(ConvertsGivenTimes, [b"join ann", b"pick"])


@pytest.mark.parametrize(
    ("kind", "commands"), [(SharedNotes, [b"set a", b"get", b"set b"]), (ShortHistory, [b"join a"])]
)
def test_mistake_that_needs_another_order_or_many_commands_is_named(kind, commands):
    with pytest.raises(AssertionError, match=kind.__name__):
        multi.verify_machine(kind, commands)


@pytest.mark.parametrize("queue_count", [1, 15])
def test_class_that_a_node_would_refuse_after_its_queues_are_drained_is_rejected(queue_count):
    """With many queues, neither the given order nor a random one drains all that are in use."""
    commands = [b"push %d job" % number for number in range(queue_count)] * 2
    commands += [b"pop %d" % number for number in range(queue_count)]
    with pytest.raises(AssertionError, match=r"(?s)DropsEmptyQueues\.restore.*drained queue"):
        multi.verify_machine(DropsEmptyQueues, commands)


def test_class_that_a_node_would_refuse_at_a_later_time_is_rejected():
    with pytest.raises(AssertionError, match=r"(?s)would refuse.*timestamp"):
        multi.verify_machine(StampedWithTheYear, [b"push a 1", b"pop a"])


def test_class_that_keeps_its_drained_queues_passes():
    multi.verify_machine(Queues, [b"push a 1", b"push b 2", b"pop a", b"pop b"])


def test_factory_that_fails_in_the_other_process_is_not_blamed_for_its_import():
    with pytest.raises(ValueError, match=r"must work in a second process.*code 3"):
        multi.verify_machine(partial(ExitsElsewhere, os.getpid()), COMMANDS)


def test_other_process_that_does_not_end_raises_the_documented_error():
    with pytest.raises(ValueError, match="did not end"):
        check_in_other_process(Sample(Club, COMMANDS), hash_seed=1, timeout_s=0)


def test_order_in_which_apply_raises_is_skipped():
    multi.verify_machine(NeedsAJoinFirst, [b"join ann", b"pick"])


def test_error_has_the_command_and_both_results():
    with pytest.raises(AssertionError) as raised:
        multi.verify_machine(IdleRestore, COMMANDS)
    results = ['[0, "ann", "bo", "zoe"]', '[0, "bo", "zoe"]']
    assert re.findall(r"b'(.*?)'", str(raised.value)) == ["join bo", *results]


def test_correct_machine_with_arguments_passes():
    multi.verify_machine(partial(Club, founder="ada"), iter(COMMANDS))


@pytest.mark.parametrize(
    ("factory", "commands", "advice"),
    [
        (Club(), COMMANDS, "not an instance"),
        (lambda: Club("ada"), COMMANDS, "top level"),
        (partial(Club, iter(name for name in ())), COMMANDS, "arguments cannot be pickled"),
        (dict, COMMANDS, "needs a method"),
        (Club, b"list", "list of bytes"),
        (Club, ["list"], "list of bytes"),
        (Club, None, "list of bytes"),
        (Club, [], "list of bytes"),
        (Club, [b"list"], "no result depends"),
    ],
)
def test_call_that_could_prove_nothing_is_refused(factory, commands, advice):
    with pytest.raises(ValueError, match=advice):
        multi.verify_machine(factory, commands)


USERS_FILE = """
import pickle
from paxos import multi

class Job(str):
    pass

class Jobs:
    def __init__(self):
        self.jobs = []
    def apply(self, command):
        print("applying", command)
        self.jobs = [*self.jobs[-9:], Job(command)]
        return repr(self.jobs).encode()
    def snapshot(self):
        return pickle.dumps(self.jobs)
    def restore(self, data):
        self.jobs = pickle.loads(data)

def test_jobs():
    multi.verify_machine(Jobs, [b"wash"])
"""


@pytest.mark.parametrize(
    ("words", "ending", "error"),
    [
        (["-m", "pytest"], "", ""),
        (["-m", "pytest", "--import-mode=importlib"], "", ""),
        ([], 'if __name__ == "__main__":\n    test_jobs()\n', ""),
        ([], "test_jobs()\n", 'under `if __name__ == "__main__":`'),
    ],
)
def test_class_may_be_defined_in_the_calling_file(tmp_path, words, ending, error):
    (tmp_path / "checks").mkdir()
    (tmp_path / "checks/test_jobs.py").write_text(USERS_FILE + ending)
    command = [sys.executable, *words, "checks/test_jobs.py"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == bool(error), done.stdout + done.stderr
    assert error in done.stderr


MAIN_FILE = """
import pickle
from paxos import multi
{imports}

class Empty(Exception):
    pass

class Stock:
    class Left(int):
        pass
    count = LIMIT
    def apply(self, command):
        self.count -= 1
        return pickle.dumps([self.Left(self.count), Empty(command)])
    def snapshot(self):
        return b"%d" % self.count
    def restore(self, data):
        self.count = int(data)

if __name__ == "__main__":
    multi.verify_machine(Stock, [b"take"])
"""


@pytest.mark.parametrize(
    ("words", "imports"),
    [(["shop/stock.py"], "LIMIT = 1"), (["-m", "shop.stock"], "from . import LIMIT")],
)
def test_main_module_may_pickle_its_classes_and_import_from_its_package(tmp_path, words, imports):
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/__init__.py").write_text("LIMIT = 1")
    (tmp_path / "shop/stock.py").write_text(MAIN_FILE.format(imports=imports))
    command = [sys.executable, *words]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_bank_of_the_examples_passes(root, monkeypatch):
    """The guide verifies ``tickets.py``."""
    monkeypatch.syspath_prepend(root / "examples")
    bank = import_module("bank")
    source, target, *_ = bank.OPENING_BALANCES
    commands = [f"transfer t {number} {source} {target} 5" for number in (1, 1, 2)]
    commands += [f"balance {source}", f"balance {target}"]
    multi.verify_machine(bank.Bank, [command.encode() for command in commands])


def test_queue_of_the_reference_passes(tmp_path, monkeypatch):
    (code,) = (code for name, code, _ in SCRIPTS if name == "jobs.py")
    (tmp_path / "jobs.py").write_text(code.replace("asyncio.run(main())", ""))
    monkeypatch.syspath_prepend(tmp_path)
    multi.verify_machine(import_module("jobs").Queue, [b"wash", b"cook", b"take"])


# --- a node's own check ----------------------------------------------------------------


class Nodes:
    """Three replicas, of which n3 has missed a checkpoint's worth of commands."""

    def __init__(self, kind):
        self.disks = {1: [], 2: [], 3: []}
        self.replicas = {}
        for node in (1, 2):
            self.start(node, kind)
        for name in "abcde":
            self.replicas[1].submit(0, f"join {name}".encode())
            self.settle()

    def start(self, node, kind):
        machine = kind()
        self.replicas.pop(node, None)
        self.replicas[node] = multi.Replica(
            node, 3, self.disks[node], cluster="paxos", machine=machine, checkpoint_slot_count=1
        )
        return machine

    def settle(self):
        ready = list(self.replicas)
        while ready:
            replica = self.replicas[node := ready.pop()]
            write = replica.to_sync()
            self.disks[node] += write.records
            for peer, message in replica.synced(write).messages:
                if peer in self.replicas:
                    self.replicas[peer].receive(0, message)
                    ready.append(peer)


@pytest.mark.parametrize("kind", [ClassMethodRestore, AsyncRestore, IdleRestore, PartialRestore])
def test_wrong_restore_stops_a_start_and_a_catch_up_and_loses_nothing(kind):
    nodes = Nodes(kind)
    nodes.start(3, kind)
    with pytest.raises(multi.MachineError, match=rf"{kind.__name__}\.restore"):
        nodes.settle()
    with pytest.raises(multi.MachineError, match=rf"{kind.__name__}\.restore"):
        nodes.start(1, kind)

    machines = [nodes.start(node, Club) for node in (1, 2, 3)]
    nodes.settle()
    assert [machine.names for machine in machines] == [{"zoe", *"abcde"}] * 3


def test_restore_that_cannot_be_checked_stops_the_start():
    with pytest.raises(multi.MachineError, match="snapshot then failed"):
        Nodes(Club).start(1, FailingSnapshot)


@pytest.mark.parametrize("kind", [Club, ReturnsACopy])
def test_correct_machine_is_not_stopped(kind):
    assert Nodes(Club).start(1, kind).names == {"zoe", *"abcde"}
