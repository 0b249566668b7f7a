"""A client that ends a run gets its verdict, whenever the daemon is told to stop."""

import signal
from types import SimpleNamespace

import pytest

from orchestrator.live.controller import Live, LiveController
from orchestrator.results.feed import Feed

RESULT = {"run": "run", "verdict": "violated", "sentence": "Safety was violated."}


def controller_with_run(tmp_path, while_ending):
    def end():
        while_ending()
        return RESULT

    run = SimpleNamespace(live=Live("run", Feed(tmp_path / "feed")), state=dict, end=end)
    controller = LiveController(lambda _bells, _choice: run)
    controller._begin({})
    return controller


def test_signal_while_the_run_ends(tmp_path):
    controller = controller_with_run(tmp_path, lambda: signal.raise_signal(signal.SIGTERM))
    answer = controller.ask("end", {})
    with pytest.raises(KeyboardInterrupt):
        controller.work()
    controller.close()
    assert answer.result(0) == RESULT


def test_signal_while_the_request_is_queued(tmp_path):
    controller = controller_with_run(tmp_path, lambda: None)
    answer = controller.ask("end", {})
    controller.close()
    assert answer.result(0) == RESULT


def test_request_while_a_signal_ends_the_run(tmp_path):
    answers = []
    controller = controller_with_run(tmp_path, lambda: answers.append(controller.ask("end", {})))
    controller.close()
    assert answers[0].result(0) == RESULT
