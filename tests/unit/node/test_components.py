"""Unit tests of a node's log, message filter, rejections, files and state directories."""

import asyncio
import json
import os
import subprocess
import sys
from collections.abc import Awaitable
from pathlib import Path
from unittest import mock

import grpc
import pytest

from node.log import EventId, Log, LogBroken, Output
from node.rpc.message_filter import Gate
from node.rpc.rejections import Refusals, Refused
from node.runtime.exit_codes import EXIT_DISK_FAILED
from node.single.catchup import ranges
from node.state.files import InUse, RealFiles
from node.state.formatting import DiskLost, format_all, format_one, read_directory
from paxos.events import SCHEMA_VERSION, Event, encode, problems
from paxos.faults.gate import Action, FilteredMessage, Rule
from paxos.rng import Rng
from paxos.storage import ForeignDirectory, NotEmpty, StorageError

MEMBERS = (1, 2, 3)


def run[Result](work: Awaitable[Result]) -> Result:
    """Run one coroutine on a new event loop."""

    async def bounded() -> Result:
        return await asyncio.wait_for(work, 30)

    return asyncio.run(bounded())


class TestLog:
    def test_written_bytes_match_the_reference_encoder(self, tmp_path: Path) -> None:
        log, file = _log(tmp_path)
        log.write({"event": "link_up", "peer": "n2"})
        log.write({"reason": "täglich\n", "event": "node_stopped"})
        head = {"v": SCHEMA_VERSION, "node": "n1", "incarnation": 4, "at_ns": 77}
        assert file.read_bytes() == encode(
            {**head, "seq": 1, "event": "link_up", "peer": "n2"}
        ) + encode({**head, "seq": 2, "event": "node_stopped", "reason": "täglich\n"})

    def test_write_is_unbuffered(self, tmp_path: Path) -> None:
        """SIGKILL would lose a buffered event."""
        log, file = _log(tmp_path)
        name = log.write({"event": "link_up", "peer": "n2"})
        assert str(name) == "n1/4/1"
        assert file.read_bytes().endswith(b'"peer":"n2"}\n')

    def test_no_event_follows_the_final_one(self, tmp_path: Path) -> None:
        """node_stopped and failpoint_hit end an incarnation exactly once."""
        log, file = _log(tmp_path)
        log.write_last({"event": "node_stopped", "reason": "first"})
        log.write_last({"event": "node_stopped", "reason": "second"})
        with pytest.raises(AssertionError, match="after the final event"):
            log.write({"event": "link_up", "peer": "n2"})
        assert len(file.read_bytes().splitlines()) == 1

    def test_write_failure_raises_log_broken(self) -> None:
        descriptor = os.open(os.devnull, os.O_RDONLY)
        try:
            log = Log(1, 1, Output(descriptor))
            with pytest.raises(LogBroken, match="cannot write the log"):
                log.write({"event": "link_up", "peer": "n2"})
        finally:
            os.close(descriptor)


ENDING = """
import asyncio
from node.runtime.tasks import Tasks
from node.log import Log, Output
from paxos.storage import StorageFailed

async def fail():
    raise StorageFailed("no space")

async def main():
    tasks = Tasks(Log(1, 1, Output(1)))
    asyncio.get_running_loop().set_exception_handler(tasks.on_loop_error)
    tasks.spawn(fail())
    await asyncio.Event().wait()

asyncio.run(main())
"""


class TestEnding:
    def test_disk_failure_exits_even_if_it_cannot_be_reported(self) -> None:
        """The log and standard error both refuse every write, as on a full disk."""
        with Path(os.devnull).open("rb") as read_only:
            done = subprocess.run(
                [sys.executable, "-c", ENDING],
                stdout=read_only,
                stderr=read_only,
                timeout=120,
                check=False,
            )
        assert done.returncode == EXIT_DISK_FAILED


class TestGate:
    def test_cut_drops_one_direction_only(self) -> None:
        gate, events = _gate(Rule("one way", Action.CUT, source=1, to=2))
        assert not run(gate.admits(_filtered_message(1, 2)))
        assert run(gate.admits(_filtered_message(2, 1)))
        assert [event["event"] for event in events] == ["gate_changed", "message_dropped"]
        assert (gate.unplugged(1, 2), gate.unplugged(2, 1)) == ("one way", None)

    def test_partial_cut_leaves_the_link_up(self) -> None:
        gate, _ = _gate(
            Rule("kind", Action.CUT, source=1, to=2, kinds=("accept",)),
            Rule("range", Action.CUT, source=1, to=2, first_instance=1, last_instance=5),
            Rule("half", Action.DROP, source=1, to=2, percent=100),
        )
        assert gate.unplugged(1, 2) is None

    def test_instance_range_matches_only_its_instances(self) -> None:
        """A Status request for all instances has instance 0 and does not match."""
        rule = Rule("range", Action.CUT, first_instance=5, last_instance=6)
        fitting = [
            number for number in range(9) if rule.fits(_filtered_message(1, 2, instance=number))
        ]
        assert fitting == [5, 6]

    def test_drop_percentage_applies_per_message(self) -> None:
        gate, events = _gate(Rule("lossy", Action.DROP, percent=30))

        async def send_many() -> int:
            return sum([await gate.admits(_filtered_message(1, 2)) for _ in range(1000)])

        passed = run(send_many())
        assert 600 < passed < 800
        assert len(events) == 1 + 1000 - passed

    @pytest.mark.parametrize("later_count", [0, 1], ids=["times out", "is overtaken"])
    def test_reordered_message_may_be_cancelled_by_a_shutdown(self, later_count) -> None:
        gate, _ = _gate(Rule("mix", Action.REORDER, percent=100, delay_most_ms=1))
        errors = []

        async def cancel_a_waiting_message() -> None:
            asyncio.get_running_loop().set_exception_handler(lambda _, error: errors.append(error))
            waiting = asyncio.create_task(gate.admits(_filtered_message(1, 2)))
            await asyncio.sleep(0)  # It runs until it waits to be overtaken.
            assert waiting.cancel()
            for _ in range(later_count):
                assert await gate.admits(_filtered_message(1, 2))
            # A message on another link times out after the cancelled one.
            assert await gate.admits(_filtered_message(1, 3))

        run(cancel_a_waiting_message())
        assert errors == []

    def test_held_messages_continue_in_release_order(self) -> None:
        gate, events = _gate(Rule("hold", Action.HOLD))

        async def hold_and_release() -> list[int]:
            gone: list[int] = []

            async def send(instance: int) -> None:
                assert await gate.admits(_filtered_message(1, 2, instance=instance))
                gone.append(instance)

            sent = [asyncio.create_task(send(number)) for number in (1, 2, 3)]
            await asyncio.sleep(0)  # Each runs until it is held.
            gate.set_rules([])
            assert [held.filtered_message.instance for held in gate.held()] == [1, 2, 3]
            gate.release([3, 1])
            gate.release([2])
            await asyncio.gather(*sent)
            return gone

        assert run(hold_and_release()) == [3, 1, 2]
        assert [event["event"] for event in events].count("message_released") == 3

    def test_drop_takes_precedence_over_hold(self) -> None:
        """All rules apply: drop before hold, and hold before delay."""
        gate, _ = _gate(Rule("hold", Action.HOLD), Rule("cut", Action.CUT))
        assert not run(gate.admits(_filtered_message(1, 2)))
        assert gate.held() == ()

    def test_messages_beyond_the_held_limit_are_dropped(self) -> None:
        gate, events = _gate(Rule("hold", Action.HOLD), limit=1)

        async def send_two() -> bool:
            first = asyncio.create_task(gate.admits(_filtered_message(1, 2)))
            await asyncio.sleep(0)  # It runs until it is held.
            second = await gate.admits(_filtered_message(1, 3))
            gate.release([1])
            return bool(await first) and not second

        assert run(send_two())
        assert events[-2]["rule"] == "hold (it holds no more messages)"

    def test_duplicate_rule_copies_the_given_percentage(self) -> None:
        """The percentage applies per message. Probes are never duplicated."""
        gate, events = _gate(Rule("echo", Action.DUPLICATE, percent=30, copies=2))

        async def send_many() -> list[int]:
            return [await gate.admits(_filtered_message(1, 2)) for _ in range(1000)]

        times = run(send_many())
        assert set(times) == {1, 3}
        assert 200 < times.count(3) < 400
        assert len(events) == 1 + times.count(3)
        always, logged = _gate(Rule("echo", Action.DUPLICATE, percent=100, copies=2))
        assert run(always.admits(_filtered_message(1, 2, "probe"))) == 1
        assert len(logged) == 1

    def test_held_message_is_duplicated_after_release(self) -> None:
        gate, _ = _gate(
            Rule("hold", Action.HOLD), Rule("echo", Action.DUPLICATE, percent=100, copies=1)
        )

        async def hold_and_release() -> int:
            sent = asyncio.create_task(gate.admits(_filtered_message(1, 2)))
            await asyncio.sleep(0)  # It runs until it is held.
            gate.release([1])
            return await sent

        assert run(hold_and_release()) == 2

    def test_reorder_swaps_consecutive_messages_on_a_link(self) -> None:
        """The second overtakes the first and the fourth the third. Links are independent."""
        gate, events = _gate(Rule("mix", Action.REORDER, percent=100, delay_most_ms=60_000))

        async def send_all() -> list[tuple[int, int]]:
            gone: list[tuple[int, int]] = []

            async def send(to: int, instance: int) -> None:
                assert await gate.admits(_filtered_message(1, to, instance=instance)) == 1
                gone.append((to, instance))

            sent = []
            for to, instance in ((2, 1), (3, 1), (2, 2), (2, 3), (2, 4), (3, 2)):
                sent.append(asyncio.create_task(send(to, instance)))
                await asyncio.sleep(0)  # It runs until it waits or is gone.
            await asyncio.gather(*sent)
            return gone

        gone = run(send_all())
        assert [instance for to, instance in gone if to == 2] == [2, 1, 4, 3]
        assert [instance for to, instance in gone if to == 3] == [2, 1]
        logged = [event["behind"] for event in events if event["event"] == "message_reordered"]
        assert logged == ["n1/1/1"] * 3

    def test_reordered_message_continues_after_its_timeout(self) -> None:
        """The log shows that nothing overtook it. Probes never wait."""
        gate, events = _gate(Rule("mix", Action.REORDER, percent=100, delay_most_ms=1))
        assert run(gate.admits(_filtered_message(1, 2))) == 1
        assert (events[-1]["event"], events[-1]["behind"]) == ("message_reordered", None)
        assert run(gate.admits(_filtered_message(1, 2, "probe"))) == 1
        assert len(events) == 2


class TestRefusals:
    def test_repeated_rejections_log_one_event_and_a_count(self, tmp_path: Path) -> None:
        log, file = _log(tmp_path)

        async def flood() -> None:
            refusals = Refusals(log, interval_ms=60_000)
            for size in range(500):
                refusals.note("Accept", _refused("value too long", f"{size} bytes"))
            refusals.note("Accept", _refused("unknown node", "9"))
            refusals.flush()

        run(flood())
        events = [json.loads(data) for data in file.read_bytes().splitlines()]
        logged = [(event["reason"], event["count"]) for event in events]
        assert logged == [("0 bytes", 1), ("9", 1), ("499 bytes", 499)]
        assert [problems(event) for event in events] == [[], [], []]

    def test_count_is_logged_when_the_interval_ends(self, tmp_path: Path) -> None:
        log, file = _log(tmp_path)

        async def two() -> None:
            second = asyncio.Event()
            written = log.write

            def write(event: Event) -> EventId:
                second.set()
                return written(event)

            with mock.patch.object(log, "write", write):
                refusals = Refusals(log, interval_ms=10)
                refusals.note("Accept", _refused("unknown node", "8"))
                second.clear()
                refusals.note("Accept", _refused("unknown node", "9"))
                await second.wait()

        run(two())
        assert json.loads(file.read_bytes().splitlines()[1])["count"] == 1


class TestFiles:
    def test_written_file_is_readable_after_rename(self, tmp_path: Path) -> None:
        """Exercises each file operation on a real directory. The lock file is not listed."""
        files = RealFiles(tmp_path)
        files.lock()
        files.write("new", 0, b"hello      ")
        files.write("new", 5, b", disk")
        files.sync("new")
        files.write("old", 0, b"gone")
        files.rename("new", "old")
        files.sync_directory()
        files.write("old", 0, b"H")
        files.sync("old")
        assert files.names() == ["old"]
        assert files.read("old") == b"Hello, disk"
        files.close()

    def test_lock_is_released_when_its_process_exits(self, tmp_path: Path) -> None:
        """The kernel releases it however the process ended."""
        command = (
            "import sys, os; from pathlib import Path; from node.state.files import RealFiles; "
            "RealFiles(Path(sys.argv[1])).lock(); print('locked', flush=True); sys.stdin.read()"
        )
        with subprocess.Popen(
            [sys.executable, "-c", command, str(tmp_path)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        ) as process:
            assert process.stdout is not None
            assert process.stdout.readline() == b"locked\n"
            with pytest.raises(InUse, match="another process"):
                RealFiles(tmp_path).lock()
            process.kill()
        files = RealFiles(tmp_path)
        files.lock()
        files.close()

    def test_open_files_stay_within_the_limit(self, tmp_path: Path) -> None:
        """A long-running node has many segments."""
        files = RealFiles(tmp_path)
        before = len(list(Path("/dev/fd").iterdir()))
        for number in range(50):
            files.write(f"segment-{number}", 0, b"x")
        assert len(list(Path("/dev/fd").iterdir())) - before <= 8
        files.close()


class TestDirectories:
    def test_second_format_changes_nothing(self, tmp_path: Path) -> None:
        """This holds even if a node has written in between."""
        assert format_all(tmp_path, "lab", MEMBERS)
        before = {path: path.read_bytes() for path in tmp_path.rglob("segment*")}
        assert len(before) == 3
        assert not format_all(tmp_path, "lab", MEMBERS)
        assert {path: path.read_bytes() for path in tmp_path.rglob("segment*")} == before
        report = read_directory(tmp_path / "n2")
        assert (report["cluster"], report["node"], report["incarnation"]) == ("lab", "n2", 0)

    def test_format_fails_and_names_a_lost_disk(self, tmp_path: Path) -> None:
        format_all(tmp_path, "lab", MEMBERS)
        for path in (tmp_path / "n2").iterdir():
            path.unlink()
        with pytest.raises(DiskLost, match=r"^the state of n2 is lost, but n1 and n3 still have"):
            format_all(tmp_path, "lab", MEMBERS)
        assert list((tmp_path / "n2").iterdir()) == []

    def test_format_rejects_directories_of_another_cluster(self, tmp_path: Path) -> None:
        format_all(tmp_path, "lab", MEMBERS)
        with pytest.raises(ForeignDirectory, match="'lab'"):
            format_all(tmp_path, "other", MEMBERS)
        with pytest.raises(ForeignDirectory, match="n1, n2, n3"):
            format_all(tmp_path, "lab", (1, 2))

    def test_format_rejects_a_non_empty_directory(self, tmp_path: Path) -> None:
        """It may contain promises."""
        format_one(tmp_path, "lab", 1, MEMBERS)
        with pytest.raises(NotEmpty):
            format_one(tmp_path, "lab", 1, MEMBERS)

    def test_format_error_names_the_directory(self, tmp_path: Path) -> None:
        (tmp_path / "file").write_text("")
        with pytest.raises(StorageError, match="file/n1 cannot be created"):
            format_one(tmp_path / "file" / "n1", "lab", 1, MEMBERS)


def test_consecutive_numbers_collapse_into_ranges() -> None:
    assert ranges([]) == []
    assert ranges([1, 2, 3, 7, 9, 10]) == [(1, 3), (7, 7), (9, 10)]


def _log(folder: Path) -> tuple[Log, Path]:
    file = folder / "log.jsonl"
    descriptor = os.open(file, os.O_WRONLY | os.O_CREAT)
    return Log(1, 4, Output(descriptor), now_ns=lambda: 77), file


def _gate(*rules: Rule, limit: int = 100) -> tuple[Gate, list[Event]]:
    events: list[Event] = []
    gate = Gate(events.append, Rng(1), limit)
    gate.set_rules(rules)
    return gate, events


def _filtered_message(
    source: int, to: int, kind: str = "prepare", instance: int = 1
) -> FilteredMessage:
    return FilteredMessage(source, to, kind, instance, f"n{source}/1/1")


def _refused(rule: str, sentence: str) -> Refused:
    return Refused(grpc.StatusCode.INVALID_ARGUMENT, rule, sentence)
