"""Parsing and validation of node settings, and their table in docs/reference/settings.md."""

import re

import pytest

from node.__main__ import main
from node.config import BadConfiguration, Config, read_config, setting_docs
from paxos.protocol import NumberScheme, Settings
from tests.support.node_cluster import run_node
from tests.support.paths import ROOT

GOOD = {
    "PAXOS_NODE": "n2",
    "PAXOS_MEMBERS": "n3,n1,n2",
    "PAXOS_CLUSTER": "lab",
    "PAXOS_STATE_DIR": "/state",
    "PAXOS_LISTEN": "10.0.0.2:7000,10.1.0.2:7000",
    "PAXOS_CONTROL_LISTEN": "10.9.0.2:7001",
    "PAXOS_PEERS": "n1=10.0.0.1:7000, n3=10.1.0.3:7000",
}


def test_unsafe_limits_lowers_the_named_limit():
    limits = ["--unsafe-limits", "window_bytes=300"]
    config = read_config(limits, GOOD | {"PAXOS_PROTOCOL": "multi"})
    assert config.unsafe_limits == (("window_bytes", 300),)


BAD = [
    ({}, ["--unsafe-limits", "bytes=1"], "--unsafe-limits must list name=number"),
    ({}, ["--unsafe-limits", "open_call_count=1025"], "--unsafe-limits sets open_call_count"),
    ({}, ["--unsafe-limits", "epoch_slot_count=1"], "--unsafe-limits sets epoch_slot_count"),
    ({}, ["--unsafe-limits", "store_bytes=1"], "PAXOS_UNSAFE_LIMITS requires"),
    ({"PAXOS_UNSAFE_NO_PRE_VOTE": "yes"}, [], "PAXOS_UNSAFE_NO_PRE_VOTE requires"),
    ({}, ["--unsafe-quorums", "3"], "--unsafe-quorums must be two sizes"),
    ({}, ["--unsafe-quorums", "4,1"], "PAXOS_UNSAFE_QUORUMS: the phase 1 quorum must be from 1"),
    ({"PAXOS_PROTOCOL": "multi"}, ["--unsafe-quorums", "3,1"], "PAXOS_UNSAFE_QUORUMS: Multi"),
    ({"PAXOS_UNSAFE_VARIANT": "x"}, ["--unsafe-quorums", "3,1"], "PAXOS_UNSAFE_QUORUMS: a broken"),
    ({"PAXOS_NODE": "2"}, [], "PAXOS_NODE must be a node name from n1 to n99 (got '2')"),
    ({"PAXOS_NODE": "n4"}, [], "PAXOS_MEMBERS must include this node, n4"),
    ({"PAXOS_MEMBERS": "n1,n2,n2"}, [], "PAXOS_MEMBERS lists a node twice"),
    ({"PAXOS_MEMBERS": "one"}, [], "PAXOS_MEMBERS must be a list of nodes"),
    ({"PAXOS_CLUSTER": "a b"}, [], "PAXOS_CLUSTER must be 1 to 64 letters"),
    ({"PAXOS_STATE_DIR": ""}, [], "PAXOS_STATE_DIR must be a directory"),
    ({"PAXOS_STATE_DIR": "/\udcff"}, [], "PAXOS_STATE_DIR must be UTF-8 text"),
    ({"PAXOS_PEERS": "n1=\udcff:1"}, [], "PAXOS_PEERS must be UTF-8 text"),
    ({"PAXOS_LISTEN": "localhost"}, [], "PAXOS_LISTEN must be host:port"),
    ({"PAXOS_LISTEN": "localhost:0"}, [], "PAXOS_LISTEN must have a port from 1 to 65535"),
    (
        {"PAXOS_CONTROL_LISTEN": "10.0.0.2:7000"},
        [],
        "PAXOS_CONTROL_LISTEN must differ from PAXOS_LISTEN",
    ),
    ({"PAXOS_PEERS": "n1=10.0.0.1:7000"}, [], "PAXOS_PEERS has no address for the member n3"),
    ({"PAXOS_PEERS": GOOD["PAXOS_PEERS"] + ",n7=h:1"}, [], "PAXOS_PEERS lists n7"),
    ({"PAXOS_PEERS": "n1=h:1,n1=h:2"}, [], "PAXOS_PEERS lists n1 twice"),
    ({"PAXOS_PEERS": "h:1"}, [], "PAXOS_PEERS must have the form n2=host:port"),
    ({}, ["--call-timeout-ms", "fast"], "--call-timeout-ms must be a whole number from 10"),
    ({}, ["--call-timeout-ms", "9"], "--call-timeout-ms must be a whole number from 10"),
    ({"PAXOS_BACKOFF": "maybe"}, [], "PAXOS_BACKOFF must be yes or no (got 'maybe')"),
    ({"PAXOS_NUMBER_SCHEME": "odd"}, [], "PAXOS_NUMBER_SCHEME must be one of rounds, int"),
    (
        {"PAXOS_BACKOFF_BASE_MS": "3000"},
        [],
        "PAXOS_BACKOFF_BASE_MS must not be more than PAXOS_BACKOFF_MOST_MS",
    ),
    (
        {"PAXOS_STATUS_LIMIT_BYTES": "4000000"},
        [],
        "PAXOS_STATUS_LIMIT_BYTES must be at most half of PAXOS_MESSAGE_LIMIT_BYTES",
    ),
    ({}, ["--colour", "red"], "unrecognized arguments: --colour red"),
]


def test_valid_settings_are_read_from_the_environment() -> None:
    config = read_config([], GOOD)
    assert (config.node, config.members, config.cluster) == (2, (1, 2, 3), "lab")
    assert [str(address) for address in config.listen] == ["10.0.0.2:7000", "10.1.0.2:7000"]
    assert {peer: str(address) for peer, address in config.peers} == {
        1: "10.0.0.1:7000",
        3: "10.1.0.3:7000",
    }
    assert config.core() == Settings()


def test_flag_overrides_the_environment() -> None:
    environment = {**GOOD, "PAXOS_PATIENCE_MS": "100", "PAXOS_NUMBER_SCHEME": "ranges"}
    config = read_config(["--patience-ms", "200"], environment)
    assert config.core().patience_ms == 200
    assert config.core().scheme is NumberScheme.RANGES


@pytest.mark.parametrize(("changed", "flags", "sentence"), BAD)
def test_invalid_setting_is_rejected_by_name(
    changed: dict[str, str], flags: list[str], sentence: str
) -> None:
    with pytest.raises(BadConfiguration) as caught:
        read_config(flags, {**GOOD, **changed})
    assert str(caught.value).startswith(sentence)
    assert "\n" not in str(caught.value)


@pytest.mark.parametrize("missing", sorted(set(GOOD) - {"PAXOS_PEERS"}))
def test_missing_setting_is_named(missing: str) -> None:
    environment = {name: value for name, value in GOOD.items() if name != missing}
    with pytest.raises(BadConfiguration, match=f"^{missing} \\(or --[a-z-]+\\) is required: "):
        read_config([], environment)


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (["serve", "--node", "x"], "error: --node must be a node name from n1 to n99 (got 'x')"),
        (["sing"], "error: unknown command 'sing'"),
        ([], "error: missing command"),
        (["format", "--node", "n1"], "error: the following arguments are required: --cluster"),
        (
            ["format-all", "--cluster", "lab", "--members", "1", "--root", "r"],
            "error: --members must be a list of nodes, such as n1,n2,n3 (got '1')",
        ),
        (
            ["format", "--cluster=c", "--node=n9", "--members=n1,n2", "--state-dir=d"],
            "error: --members must include the node n9",
        ),
    ],
)
def test_usage_error_exits_2_with_one_line(
    arguments: list[str], sentence: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """It goes to standard error, because standard output carries the log."""
    assert main(arguments) == 2
    printed, complaint = capsys.readouterr()
    assert printed == ""
    assert complaint.startswith(sentence)
    assert complaint.count("\n") == 1


def test_process_reports_the_exit_code_and_error() -> None:
    done = run_node("sing", check=False)
    assert (done.returncode, done.stdout) == (2, "")
    assert done.stderr.startswith("error: unknown command 'sing'")


def test_help_lists_every_setting() -> None:
    shown = re.sub(r"\s+", " ", run_node("serve", "--help").stdout)
    for doc in setting_docs():
        assert f"{doc.flag} …" in shown
        assert doc.variable in shown


def test_documented_settings_match_the_code() -> None:
    rows = [
        f"| `{doc.flag}` | `{doc.variable}` | {doc.default} | {doc.about} |"
        for doc in setting_docs()
    ]
    text = (ROOT / "docs/reference/settings.md").read_text(encoding="utf-8")
    assert [line for line in text.splitlines() if line.startswith("| `--")] == rows


def test_logged_settings_omit_addresses_and_paths() -> None:
    """A log may be shared, so node_started must not contain them."""
    shown = Config(
        node=1,
        members=(1,),
        cluster="lab",
        state_dir="/somewhere",
        listen=(),
        control_listen=read_config([], GOOD).control_listen,
    ).shown()
    assert "somewhere" not in str(shown)
    assert shown["call_timeout_ms"] == 1000
    assert not {"node", "listen", "peers", "state_dir"} & shown.keys()


def test_documented_exit_codes_match_the_code() -> None:
    source = (ROOT / "node" / "runtime" / "exit_codes.py").read_text(encoding="utf-8")
    codes = re.findall(r"^EXIT_[A-Z_]+: Final = ([0-9]+)", source, flags=re.MULTILINE)
    text = (ROOT / "docs/reference/settings.md").read_text(encoding="utf-8")
    assert re.findall(r"^\| ([0-9]+) \|", text, flags=re.MULTILINE) == [*codes, "137"]
