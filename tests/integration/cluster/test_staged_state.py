"""A scenario with manual delivery stages a state on the local processes of ``up --manual``."""

from tests.support.terminal import UP, stage_two_ballots, terminal

__all__ = ["terminal"]


def test_state_shows_what_a_manual_scenario_has_staged(terminal):
    terminal.done(f"{UP} --manual")
    stage_two_ballots(terminal)
    for command in ("next-round n2 5", "propose n2 y", "fire n2 patience", "fire n2 retry"):
        terminal.done(command)
    assert "choose 7 or higher" in terminal.done("next-round n2 6", 2)
    assert "5.n2, 6.n2" in terminal.done("deliver prepare n2 n3", 2)
    terminal.done("kill n3")
    terminal.done("deliver prepare n2 n1,n3 --ballot 5.n2", 2)
    # The saved scenario can repeat this step only if it has kept the delivery to n1.
    terminal.done("deliver promise n1 n2")
    assert terminal.down()["conformance"]["verdict"] == "ok"
    terminal.done(f"scenario '{terminal.home}/logs/latest/scenario.yaml' --world sim --seed 1")
