"""The key file that all nodes of a cluster share, as the two contexts of mutual TLS.

The file has a private key and its self-signed certificate. A node presents that certificate, and
trusts no other.
"""

import os
import re
import ssl
from contextlib import suppress
from os import PathLike
from typing import Final, NamedTuple

from paxos.multi.network.connection import reason_of

HOW_TO_CREATE: Final = (
    "Create one for the whole cluster with: [ -e cluster.pem ] || (umask 077 && openssl req -x509 "
    "-newkey rsa:3072 -nodes -days 36500 -subj /CN=paxos -keyout cluster.pem -out cluster.pem)"
)
_HOW_TO_COPY: Final = (
    f"Give this node a copy of the other nodes' file. No node has one? {HOW_TO_CREATE}"
)
_HOW_TO_REPLACE: Final = (
    "If other nodes run with another file, give this node a copy of that. Otherwise move this file "
    f"aside, and give all nodes a new one. {HOW_TO_CREATE}"
)
_REQUIREMENT: Final = (
    "must be a PEM file with a private key that has no password, and that key's self-signed "
    "certificate"
)
_MAX_FILE_BYTES: Final = 1 << 16
_CERTIFICATE: Final = re.compile(rb"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----")
_NO_CHECK_TIME: Final = 0x200000
"""OpenSSL's ``X509_V_FLAG_NO_CHECK_TIME``, for which ``ssl`` has no name."""
_INVALID_PURPOSE: Final = 26
"""OpenSSL's ``X509_V_ERR_INVALID_PURPOSE``."""


class Key(NamedTuple):
    """The TLS contexts for the connections that a node dials, and for those that it accepts."""

    client: ssl.SSLContext
    server: ssl.SSLContext


def load_key(path: str | PathLike[str]) -> Key:
    """Read a key file. Raise ``OSError`` if that fails, or ``ValueError`` if it has no usable key."""
    if not isinstance(path, str | PathLike):
        raise TypeError(f"key_file must be a path, not {type(path).__name__}")
    if "PRIVATE KEY" in (name := os.fspath(path)):
        raise ValueError("key_file must be the path of the file, not its content")
    try:
        with open(name, "rb") as file:  # noqa: PTH123
            certificate = _CERTIFICATE.search(file.read(_MAX_FILE_BYTES))
    except OSError as error:
        advice = (
            "Let this node's user read the file and search its folders"
            if isinstance(error, PermissionError)
            else f"Check the path. {_HOW_TO_COPY}"
        )
        text = f"cannot read key_file {name!r}: {error.strerror}. {advice}"
        raise type(error)(error.errno, text) from None
    if certificate is None:
        raise _unusable(name, f"{_REQUIREMENT}, but has no certificate")
    try:
        trusted = certificate[0].decode("ascii")
        key = Key(
            _context(ssl.PROTOCOL_TLS_CLIENT, name, trusted),
            _context(ssl.PROTOCOL_TLS_SERVER, name, trusted),
        )
        _connect_in_memory(key)
    except ssl.SSLError as error:
        raise _unusable(name, f"{_problem_of(error)} (OpenSSL: {reason_of(error)})") from None
    except ValueError:
        raise _unusable(name, f"{_REQUIREMENT}, but its certificate is damaged") from None
    return key


def _unusable(name: str, problem: str) -> ValueError:
    return ValueError(f"key_file {name!r} {problem}. {_HOW_TO_REPLACE}")


def _problem_of(error: ssl.SSLError) -> str:
    if error.reason in {"EE_KEY_TOO_SMALL", "CA_KEY_TOO_SMALL"}:
        return "has a key that is too short: an RSA key needs at least 2048 bits"
    if isinstance(error, ssl.SSLCertVerificationError) and error.verify_code == _INVALID_PURPOSE:
        return (
            "has a certificate that limits its own use, but each node is both a TLS server and a "
            "TLS client: it needs serverAuth and clientAuth, or no such limit"
        )
    return _REQUIREMENT


def _context(protocol: int, path: str, trusted: str) -> ssl.SSLContext:
    context = ssl.SSLContext(protocol)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.check_hostname = False  # All nodes have the same certificate.
    context.verify_mode = ssl.CERT_REQUIRED
    # Neither a wrong clock nor the certificate's last day may stop a cluster.
    context.verify_flags |= _NO_CHECK_TIME
    context.load_cert_chain(path, password="")  # Without a password, OpenSSL would prompt for one.
    context.load_verify_locations(cadata=trusted)
    return context


def _connect_in_memory(key: Key) -> None:
    """Raise ``SSLError`` unless two nodes with this key would accept each other."""
    to_client, to_server = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = key.client.wrap_bio(to_client, to_server)
    server = key.server.wrap_bio(to_server, to_client, server_side=True)
    for end in (client, server, client, server):
        with suppress(ssl.SSLWantReadError):
            end.do_handshake()
