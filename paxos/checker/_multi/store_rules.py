"""L1 to L3 for one slot at a time: the applied values, the stores and the nodes' answers."""

from collections import defaultdict
from typing import Final

from paxos.checker._multi.labels import command_text, name_text, result_text, with_batch_labels
from paxos.checker._multi.log_facts import LogFacts, process_of
from paxos.checker._multi.model import Model, can_run, sha256
from paxos.checker._multi.projection import Placed
from paxos.checker._multi.tally import Tally
from paxos.checker.history import quoted, value_key
from paxos.events import Line, line_id
from paxos.events._multi.slots import EPOCH_SLOT_COUNT, slot_name

STORES: Final = "store"
ANSWERS: Final = "answer"
"""The labels under which L2 and L3 count a check that is skipped for lack of the model's state."""

_STORE_DEEDS: Final = {
    "checkpoint_persisted": "wrote a checkpoint",
    "multi_recovered": "recovered a store",
    "snapshot_installed": "installed a snapshot",
}
EVENTS: Final = frozenset(
    {"slot_opened", "slot_learned", "slot_applied", "epoch_started", "commands_answered"}
).union(_STORE_DEEDS)

_Results = dict[tuple[str, int], list[Line]]


class StoreRules:
    """A model of the store that runs the applied slots, and compares the nodes with it.

    Attributes:
        has_lost_track: whether a slot was applied that the model could not run.
    """

    def __init__(self, tally: Tally, log_facts: LogFacts) -> None:
        self._tally, self._log_facts = tally, log_facts
        self._model = Model()
        self._at = 0
        self._epoch_end: Line | None = None
        self._opened: list[Line] = []
        self.has_lost_track = False

    def check_slot(self, slot: int, events: list[Placed]) -> None:
        """Check the events of the next slot that has any."""
        by_type: defaultdict[str, list[Placed]] = defaultdict(list)
        for placed in events:
            event = placed[1]["event"]
            by_type["store" if event in _STORE_DEEDS else event].append(placed)
        applied = by_type["slot_applied"]
        self._opened = [line for _, line in by_type["slot_opened"]]
        self._check_values(applied, by_type["slot_learned"])
        opened = _opening(applied, self._opened)
        results = self._run(slot, applied, opened)
        self._check_stores(slot, by_type["store"] + by_type["epoch_started"])
        for placed in by_type["commands_answered"]:
            for result in placed[1]["results"]:
                self._check_answer(placed, result, opened, results)
        if results is not None and self._model.epoch > slot // EPOCH_SLOT_COUNT:
            self._at, self._epoch_end = self._model.epoch * EPOCH_SLOT_COUNT, applied[0][1]

    def _check_values(self, applied: list[Placed], learned: list[Placed]) -> None:
        """Check L1: all nodes apply the same value, and each has learned it first."""
        known = {(process_of(one), value_key(one["value"])): at for at, one in reversed(learned)}
        for placed in applied:
            (place, line), first = placed, applied[0][1]
            process, value = process_of(line), value_key(line["value"])
            if value != value_key(first["value"]):
                sentence = f"{self._applied_text(first)}, but {self._applied_text(line)}"
                self._tally.broken("L1", "other value", placed, sentence, first)
            elif (
                known.get((process, value), place) >= place
                and process not in self._log_facts.joined_late
                and self._tally.is_whole_until(line)
            ):
                sentence = f"{self._applied_text(line)}, but had not learned that it is chosen"
                self._tally.broken("L1", "not learned", placed, sentence)

    def _applied_text(self, line: Line) -> str:
        value = with_batch_labels(quoted(line["value"]), self._opened)
        return f"{line['node']} applied {value} ({line_id(line)})"

    def _run(self, slot: int, applied: list[Placed], opened: Line | None) -> _Results | None:
        """Run a slot's commands and return their results, if the model is ready for that slot."""
        if not applied:
            return None
        if slot <= self._at and (end := self._epoch_end) is not None:
            for placed in applied:
                sentence = (
                    f"{self._applied_text(placed[1])}, but the epoch ended with slot {slot_name(end['slot'])}, "
                    f"which admitted a disk ({line_id(end)})"
                )
                self._tally.broken("L1", "past the end", placed, sentence, end)
            return None
        if slot != self._at + 1 or opened is None or not all(map(can_run, opened["commands"])):
            self.has_lost_track = True
            return None
        self._at = slot
        results: _Results = {}
        for command in opened["commands"]:
            name = command["session"], command["number"]
            results.setdefault(name, []).append(self._model.run(command))
        return results

    def _is_unreached(self, line: Line) -> bool:
        """Return whether the log proves that no node has reached the slot of this event."""
        is_complete = not self.has_lost_track and not self._log_facts.has_past
        return is_complete and self._tally.shows_all_before(line)

    def _check_stores(self, slot: int, claims: list[Placed]) -> None:
        """Check L2: each checkpoint, snapshot and new epoch matches the model at that slot."""
        tally, digest = self._tally, ""
        for placed in claims:
            line, first = placed[1], claims[0][1]
            deed = _STORE_DEEDS.get(line["event"], "started an epoch")
            subject = f"{line['node']} {deed} at slot {slot_name(slot)} ({line_id(line)})"
            if slot != self._at:
                if "digest" in line and line["digest"] != first["digest"]:
                    sentence = f"{subject} that differs from {first['node']}'s ({line_id(first)})"
                    tally.broken("L2", "digest", placed, sentence, first)
                elif self._is_unreached(line):
                    sentence = f"{subject}, but the applied commands do not lead to that slot"
                    tally.broken("L2", "unreached", placed, sentence)
                else:
                    tally.skipped["L2", STORES] += 1
                continue
            tally.checked["L2"] += 1
            if "disks" in line:
                if line["disks"] != self._model.disks:
                    sentence = f"{subject}, but the applied commands admitted different disks"
                    tally.broken("L2", "disks", placed, sentence)
                continue
            digest = digest or self._model.digest()
            # A disk without a checkpoint has an empty text in place of the store.
            if line["digest"] != digest and (slot or line["digest"] != sha256("")):
                sentence = (
                    f"{subject} with the digest {line['digest']:.12}, but the commands up to "
                    f"that slot give a store with the digest {digest:.12}"
                )
                tally.broken("L2", "digest", placed, sentence)

    def _check_answer(
        self, placed: Placed, answer: Line, opened: Line | None, results: _Results | None
    ) -> None:
        """Check L3: an answer is the command's result in this slot, or its session's saved one."""
        line, tally = placed[1], self._tally
        name = answer["session"], answer["number"]
        given = {key: one for key, one in answer.items() if key not in {"session", "number"}}
        has_model = line["slot"] == self._at
        allowed = (results or {}).get(name, [])
        if has_model and (repeated := self._model.repeated_result(*name)) is not None:
            allowed = [*allowed, repeated]
        if given in allowed:
            tally.checked["L3"] += 1
            return
        commands = [] if opened is None else opened["commands"]
        command = next((one for one in commands if (one["session"], one["number"]) == name), None)
        is_from_session = answer.get("repeated") or answer["status"] == "superseded"
        # Even without the model, a first answer must be for a command of the slot.
        if not has_model and (opened is None or command is not None or is_from_session):
            tally.skipped["L3", ANSWERS] += 1
            return
        tally.checked["L3"] += 1
        what = f"a request ({name_text(answer)})" if command is None else command_text(command)
        subject = f"{line['node']} answered {what} with {result_text(given)} ({line_id(line)})"
        evidence = () if opened is None else (opened,)
        ran_twice = bool(allowed and allowed[0].get("repeated") and not answer.get("repeated"))
        wrong = {"session": name[0], "number": name[1], "ran_twice": ran_twice}
        if allowed:
            sentence = f"{subject}, but the applied commands give {result_text(allowed[0])}"
            tally.broken("L3", "wrong", placed, sentence, *evidence, answer=wrong)
        else:
            sentence = (
                f"{subject} as of slot {slot_name(line['slot'])}, but that request is not in that slot, "
                "and is not a write that was applied earlier"
            )
            tally.broken("L3", "not in the log", placed, sentence, *evidence, answer=wrong)


def _opening(applied: list[Placed], opened: list[Line]) -> Line | None:
    """Return the event that lists the commands of the value that was applied first."""
    if not applied:
        return None
    value = value_key(applied[0][1]["value"])
    return next((line for line in opened if value_key(line["value"]) == value), None)
