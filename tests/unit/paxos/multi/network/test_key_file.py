"""``key_file``: only nodes with the same key connect, and a bad file changes nothing."""

import asyncio
import re
import socket
import ssl
import subprocess
from pathlib import Path

import pytest

from paxos import multi
from paxos.multi.network.addresses import Address
from paxos.multi.network.connection import Connection
from paxos.multi.network.key import HOW_TO_CREATE, load_key
from paxos.multi.ticket import Ticket
from tests.support.multi.library_nodes import reserved_addresses
from tests.support.multi.real_nodes.keys import create_key_file
from tests.support.multi.real_nodes.loopback_cluster import BRIEF, PATIENT, run_cluster


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    own, foreign = (create_key_file(tmp_path_factory.mktemp("key")) for _ in range(2))
    return {"own": own, "foreign": foreign, None: None}


def parts_of(key_file):
    """Return a file's private key and its certificate."""
    return re.findall(r"(?s)-----BEGIN.*?-----END[^\n]*\n", key_file.read_text(encoding="ascii"))


def warnings_of(node, caplog):
    return [text for text in caplog.messages if text.startswith(f"n{node}: ")]


def test_founders_and_an_added_node_work_over_tls(keys, tmp_path):
    async def scenario(cluster):
        cluster.settings = {"key_file": keys["own"]}
        await cluster.found()
        cluster.tickets[4] = (await cluster[1].add(4, cluster.addresses[4])).value
        await cluster.start(4)
        await cluster.until(lambda: cluster[4].votes)
        await cluster.write(4)
        for transport in cluster[4]._network._outgoing.values():
            assert transport.get_extra_info("ssl_object").version() == "TLSv1.3"

    run_cluster(scenario, tmp_path, has_machine=False)


@pytest.mark.parametrize(("first", "second"), [("own", "foreign"), ("own", None), (None, "own")])
def test_nodes_without_the_same_key_refuse_each_other(keys, tmp_path, caplog, first, second):
    async def scenario(cluster):
        cluster.founders = [cluster.addresses[1], cluster.addresses[2]]
        await cluster.start(1, create=True, key_file=keys[first])
        await cluster.start(2, create=True, key_file=keys[second])
        assert (await cluster[2].put("a", "b", **BRIEF)).status == "unknown"

    run_cluster(scenario, tmp_path, has_machine=False)
    for node in (1, 2):
        warnings = warnings_of(node, caplog)
        assert 1 <= len(warnings) <= 2, "at most once for each direction"
        assert any("key_file" in text for text in warnings)
        assert all("key_file" in text or "its log says why" in text for text in warnings)


@pytest.mark.parametrize("presented", ["foreign", None])
def test_listener_refuses_a_dialer_that_trusts_it_but_lacks_the_key(keys, tmp_path, presented):
    async def scenario(cluster):
        cluster.founders = [cluster.addresses[1], cluster.addresses[2]]
        await cluster.start(1, create=True, key_file=keys["own"])
        context = ssl.create_default_context(cafile=keys["own"])
        context.check_hostname = False
        if presented:
            context.load_cert_chain(keys[presented])
        dialer = cluster.new_node(2, create=True, key_file=keys["own"])
        dialer._handshake._key = dialer._handshake._key._replace(client=context)
        async with dialer:
            await asyncio.sleep(2)
            assert cluster[1]._network.missing_peers() == []
            assert not cluster[1]._network._incoming

    run_cluster(scenario, tmp_path, has_machine=False)


def test_both_ends_log_the_reason_of_a_refused_introduction_once(tmp_path, caplog):
    async def scenario(cluster):
        cluster.founders = [cluster.addresses[1], cluster.addresses[2]]
        n1, n2 = (cluster.new_node(number, create=True) for number in (1, 2))
        n1._handshake.add("colour", lambda _: "red", lambda peer, value: f"n{peer} is {value}")
        n2._handshake.add("colour", lambda _: "blue", lambda *_: "")
        async with n1, n2:
            assert (await n2.put("a", "b", **BRIEF)).status == "unknown"

    run_cluster(scenario, tmp_path, has_machine=False)
    assert warnings_of(1, caplog) == ["n1: refused n2: n2 is blue"]
    assert warnings_of(2, caplog) == ["n2: n1 refused this node: n2 is blue"]


@pytest.mark.parametrize("is_added", [False, True])
def test_node_beyond_loopback_needs_a_key(keys, tmp_path, monkeypatch, is_added):
    def new_node(**options):
        if is_added:
            return multi.Node.from_ticket(str(Ticket("c", 1, 2, address)), tmp_path, **options)
        return multi.Node(1, [str(address)], tmp_path, cluster="c", create=True, **options)

    async def main():
        # The sockets stay on loopback, and only report another address.
        monkeypatch.setattr(asyncio.trsock.TransportSocket, "getsockname", lambda _: ("0.0.0.0", 1))  # noqa: S104
        with pytest.raises(ValueError, match="key_file"):
            await new_node().__aenter__()
        assert not list(tmp_path.iterdir())
        async with new_node(key_file=keys["own"]):
            pass

    with socket.create_server(("127.0.0.1", 0)) as free:
        address = Address(*free.getsockname())
    asyncio.run(main())


@pytest.mark.parametrize("module", ["asyncio", "uvloop"])
def test_large_state_and_refusals_pass_on_each_event_loop(keys, tmp_path, caplog, module):
    def new_node(number, key="own"):
        path = tmp_path / f"{key}-{number}"
        return multi.Node(number, addresses, path, cluster="c", create=True, key_file=keys[key])

    async def main():
        asyncio.get_running_loop().set_exception_handler(lambda _, error: errors.append(error))
        async with new_node(1) as n1, new_node(2):
            for key in range(100):
                assert (await n1.put(str(key), "x" * 20_000, **PATIENT)).status == "ok"
            async with new_node(3, "foreign") as n3:
                assert (await n3.get("99", timeout_ms=500)).status != "ok"
            async with new_node(3) as n3:
                assert (await n3.get("99", **PATIENT)).value == "x" * 20_000

    errors = []
    new_loop = pytest.importorskip(module).new_event_loop
    with reserved_addresses(3) as addresses, asyncio.Runner(loop_factory=new_loop) as runner:
        runner.run(main())
    assert not errors
    assert any("key_file" in text for text in warnings_of(1, caplog))


def test_unusable_key_file_is_rejected(keys, tmp_path):
    key, certificate = parts_of(keys["own"])
    _, foreign_certificate = parts_of(keys["foreign"])
    encrypt = ["openssl", "rsa", "-aes256", "-passout", "pass:secret", "-in", keys["own"]]
    encrypted = subprocess.run(encrypt, check=True, capture_output=True, text=True).stdout
    path = tmp_path / "cluster.pem"

    def new_node(key_file):
        multi.Node(1, ["127.0.0.1:1"], tmp_path / "n1", cluster="c", key_file=key_file)

    for unreadable in (path, tmp_path, ""):
        with pytest.raises(OSError, match="cannot read key_file"):
            new_node(unreadable)
    texts = "", "é", key, certificate, key + foreign_certificate, encrypted + certificate
    for text in (*texts, key + certificate[:200] + certificate[300:]):
        path.write_text(text, encoding="utf-8")
        with pytest.raises(ValueError, match="must be a PEM file"):
            new_node(path)
    for wrong in (0, key, key.encode()):
        with pytest.raises((TypeError, ValueError), match="path") as caught:
            new_node(wrong)
        assert key[40:60] not in str(caught.value)
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ("-newkey rsa:1024", "at least 2048 bits.*key too small"),
        ("-newkey rsa:2048 -addext extendedKeyUsage=serverAuth", "clientAuth.*purpose"),
        ("-newkey rsa:2048 -addext extendedKeyUsage=clientAuth", "serverAuth.*purpose"),
    ],
)
@pytest.mark.usefixtures("keys")  # It checks that openssl is installed.
def test_error_names_the_fault_of_a_self_signed_key(tmp_path, options, cause):
    path = tmp_path / "cluster.pem"
    command = f"openssl req -x509 {options} -nodes -subj /CN=paxos".split()
    subprocess.run([*command, "-keyout", path, "-out", path], check=True, capture_output=True)
    with pytest.raises(ValueError, match=cause) as caught:
        load_key(path)
    assert "self-signed" not in str(caught.value)


def test_command_in_the_errors_is_the_guides_and_keeps_an_existing_key(keys):
    guide = Path(__file__).parents[5] / "docs/how-to/operate-a-service.md"
    assert HOW_TO_CREATE.partition(": ")[2] in guide.read_text("utf-8").replace("\\\n  ", "")
    content = keys["own"].read_bytes()
    assert create_key_file(keys["own"].parent).read_bytes() == content
    assert keys["own"].stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("fate", ["dies", "stalls"])
def test_peer_that_fails_during_tls_is_not_blamed_on_the_key(keys, tmp_path, caplog, fate):
    async def fail(connection, _context):
        attempts.append(connection)
        if fate == "stalls":
            await asyncio.sleep(60)
        raise ConnectionError

    async def start_tls(connection, context):
        await (fail if context in cluster_key else real_start_tls)(connection, context)

    async def scenario(cluster):
        cluster.founders = [cluster.addresses[1], cluster.addresses[2]]
        failing = cluster.new_node(2, create=True, key_file=keys["own"])
        cluster_key.extend(failing._handshake._key)
        async with failing:
            await cluster.start(1, create=True, key_file=keys["own"])
            await asyncio.sleep(12 if fate == "stalls" else 1)

    attempts, cluster_key, real_start_tls = [], [], Connection.start_tls
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Connection, "start_tls", start_tls)
        run_cluster(scenario, tmp_path, has_machine=False)
    assert attempts
    assert not any("key_file" in text for text in caplog.messages)


def test_added_node_with_a_wrong_key_points_to_the_peer_that_names_the_key(keys, tmp_path, caplog):
    async def scenario(cluster):
        cluster.settings = {"key_file": keys["own"]}
        await cluster.found(1)
        await cluster.invite(2)
        await cluster.start(2, key_file=keys["foreign"])
        await asyncio.sleep(3)

    run_cluster(scenario, tmp_path, has_machine=False)
    assert any("key_file" in text for text in warnings_of(1, caplog))
    assert any("n1" in text and "TLS" in text for text in warnings_of(2, caplog))


def test_node_whose_start_has_failed_cannot_be_entered_again(tmp_path):
    async def main():
        with socket.create_server(("127.0.0.1", 0)) as taken:
            address = str(Address(*taken.getsockname()))
            node = multi.Node(1, [address], tmp_path, cluster="c", create=True)
            with pytest.raises(OSError, match="in use"):
                await node.__aenter__()
        with pytest.raises(RuntimeError, match="only once"):
            await node.__aenter__()

    asyncio.run(main())
