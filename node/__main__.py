"""The node's command line: ``python -m node serve | format | format-all | read | …``."""

# ruff: noqa: T201 - a command-line tool prints its output.
import gc
import json
import logging
import os
import sys
import traceback
from argparse import Namespace
from collections.abc import Callable
from dataclasses import asdict, replace
from pathlib import Path
from typing import Final

from node.config import (
    BadConfiguration,
    SentenceParser,
    parse_cluster,
    parse_identity,
    parse_members,
    parse_node,
    parse_protocol,
    read_config,
)
from node.runtime.exit_codes import EXIT_BUG, EXIT_CONFIGURATION, EXIT_STATE_REFUSED
from node.runtime.signals import stop_signals_deferred
from node.state.failure_codes import DisksInaccessible, FailureCode
from node.state.formatting import DiskLost, format_all, format_one, make_ready, read_directory
from node.state.identity_file import read_identity, write_identity
from node.state.inspection import survey
from node.state.multi.disk_swap import new_disk, restore_disk, with_replace_advice
from node.state.outdated import allow_outdated, check_not_outdated, write_outdated_list
from node.state.recovery import INCARNATION_LIMIT, replace_disk
from paxos.protocol import NodeId, node_name
from paxos.protocols import ProtocolName
from paxos.storage import Damaged, NotFormatted, StorageError
from paxos.storage.errors import advised

USAGE = """usage: python -m node COMMAND …

  serve        run a node; each setting is a flag or an environment variable
  format       create one node's state directory
  format-all   create the state directories of a new cluster
  read         print the contents of a state directory as JSON
  survey       print the health of a cluster's state directories as JSON
  recover      replace a lost or damaged state directory with a non-voting one
  new-disk     Multi-Paxos: set a node's disk aside, and format one that can be admitted
  restore-disk Multi-Paxos: put back the disk that was set aside last, as a fault
  allow-older  UNSAFE: let nodes start on older copies of their disks

Run `python -m node COMMAND --help` for a command's flags.
docs/reference/settings.md lists the settings and the exit codes.
"""

SWITCH_INTERVAL_S: Final = 0.0005
"""How long a thread keeps the GIL while another thread waits for it."""
COLLECTION_THRESHOLD_COUNT: Final = 20_000
"""Allocations between garbage collections.

The number is high because the collector only frees reference cycles, and protocol steps
create none.
"""


def main(arguments: list[str]) -> int:
    """Run one command and return its exit code."""
    try:
        return _command(arguments)
    except BadConfiguration as error:
        print(f"error: {error}", file=sys.stderr)
        return EXIT_CONFIGURATION
    except StorageError as error:
        print(f"error: {advised(error)}", file=sys.stderr)
        return EXIT_STATE_REFUSED
    except Exception as error:  # Top-level handler of the process.
        traceback.print_exception(error)
        return EXIT_BUG


def _command(arguments: list[str]) -> int:
    match arguments:
        case ["serve", *rest]:
            with stop_signals_deferred():
                return _serve(rest)
        case ["format", *rest]:
            return _format(rest)
        case ["format-all", *rest]:
            return _format_all(rest)
        case ["read", *rest]:
            return _read(rest)
        case ["survey", *rest]:
            return _survey(rest)
        case ["recover", *rest]:
            return _recover(rest)
        case ["new-disk", *rest]:
            return _new_disk(rest)
        case ["restore-disk", *rest]:
            return _restore_disk(rest)
        case ["allow-older", *rest]:
            return _allow_older(rest)
        case ["--help" | "-h"]:
            print(USAGE, end="")
            return 0
        case []:
            raise BadConfiguration("missing command; see python -m node --help")
        case _:
            raise BadConfiguration(f"unknown command {arguments[0]!r}; see python -m node --help")


def _serve(arguments: list[str]) -> int:
    # Set this first, because collections would take a tenth of the time of the imports.
    gc.set_threshold(COLLECTION_THRESHOLD_COUNT)
    # These load gRPC, asyncio and structlog. The disk commands need none of them, and every start
    # of containers waits for a disk command.
    from node.runtime.event_loop import run_event_loop  # noqa: PLC0415
    from node.serve import serve  # noqa: PLC0415
    from node.unsafe import select_implementation  # noqa: PLC0415

    config = read_config(arguments, os.environ)
    if config.identity_file and not config.identity:
        config = replace(config, identity=read_identity(Path(config.identity_file)))
    implementation = select_implementation(config)
    config = config.with_core(implementation.settings)
    # Libraries log to standard error, because standard output carries the event log.
    logging.basicConfig(level=logging.WARNING, stream=sys.stderr)
    # gRPC wakes the event loop from its own thread, which must first acquire the GIL.
    # The default switch interval, 5 ms, is as long as it takes to choose a value.
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    gc.freeze()
    try:
        if config.identity_file:
            check_not_outdated(Path(config.identity_file), config.node, Path(config.state_dir))
        return run_event_loop(serve(config, implementation))
    except (NotFormatted, Damaged) as error:
        if config.protocol == ProtocolName.MULTI:
            error.args = (with_replace_advice(advised(error), node_name(config.node)),)
        raise


def _format(arguments: list[str]) -> int:
    parser = SentenceParser(prog="node format")
    parser.add_argument("--cluster", required=True, help="cluster name")
    parser.add_argument("--node", required=True, help="node that owns the directory, such as n1")
    parser.add_argument("--members", required=True, help="all nodes, such as n1,n2,n3")
    parser.add_argument("--state-dir", required=True, help="empty or missing directory")
    parser.add_argument(
        "--identity", default="", help="cluster identity: 16 random hex digits, equal on all nodes"
    )
    _add_protocol(parser)
    options = parser.parse_args(arguments)
    members = _parsed("--members", parse_members, options.members)
    node = _member(options, members)
    identity = _parsed("--identity", parse_identity, options.identity)
    cluster = _parsed("--cluster", parse_cluster, options.cluster)
    format_one(
        Path(options.state_dir), cluster, node, members, identity, protocol=_protocol(options)
    )
    print(f"formatted {options.state_dir} for {options.node} of {cluster}")
    return 0


def _cluster_parser(command: str) -> SentenceParser:
    parser = SentenceParser(prog=f"node {command}")
    parser.add_argument("--cluster", required=True, help="cluster name")
    parser.add_argument("--members", required=True, help="all nodes, such as n1,n2,n3")
    parser.add_argument("--root", required=True, help="parent of the state directories n1, n2, …")
    _add_protocol(parser)
    return parser


def _add_protocol(parser: SentenceParser) -> None:
    parser.add_argument(
        "--protocol",
        default=os.environ.get("PAXOS_PROTOCOL", ProtocolName.SINGLE),
        help="single (the default) or multi (PAXOS_PROTOCOL)",
    )


def _protocol(options: Namespace) -> ProtocolName:
    return _parsed("--protocol (or PAXOS_PROTOCOL)", parse_protocol, options.protocol)


def _disks(options: Namespace) -> tuple[Path, str, tuple[NodeId, ...]]:
    members = _parsed("--members", parse_members, options.members)
    return Path(options.root), _parsed("--cluster", parse_cluster, options.cluster), members


def _member(options: Namespace, members: tuple[NodeId, ...]) -> NodeId:
    node = _parsed("--node", parse_node, options.node)
    if node not in members:
        raise BadConfiguration(f"--members must include the node {options.node}")
    return node


def _format_all(arguments: list[str]) -> int:
    parser = _cluster_parser("format-all")
    parser.add_argument(
        "--majority",
        action="store_true",
        help="succeed if a majority of the disks is healthy, and print the survey",
    )
    parser.add_argument(
        "--identity-file",
        default=os.environ.get("PAXOS_IDENTITY_FILE"),
        help="write the cluster identity to this file; implies --majority (PAXOS_IDENTITY_FILE)",
    )
    options = parser.parse_args(arguments)
    root, cluster, members = _disks(options)
    if options.majority or options.identity_file:
        try:
            disks = make_ready(root, cluster, members, protocol=_protocol(options))
            if options.identity_file:
                write_identity(Path(options.identity_file), disks.identity)
                write_outdated_list(Path(options.identity_file), root, disks)
        except StorageError as error:
            # Flush, so that the message is last where both outputs are shown together.
            print(json.dumps({"error": _failure_code(error)}), flush=True)
            raise
        print(json.dumps(asdict(disks)))
    elif format_all(root, cluster, members, protocol=_protocol(options)):
        print(f"formatted {len(members)} nodes of {cluster}")
    else:
        print(f"all {len(members)} nodes of {cluster} are already formatted")
    return 0


def _failure_code(error: StorageError) -> FailureCode:
    if isinstance(error, DiskLost):
        return FailureCode.DISKS_LOST
    if isinstance(error, DisksInaccessible):
        return FailureCode.DISKS_INACCESSIBLE
    return FailureCode.OTHER


def _survey(arguments: list[str]) -> int:
    options = _cluster_parser("survey").parse_args(arguments)
    disks = survey(*_disks(options), protocol=_protocol(options), keeps_records=True)
    print(json.dumps(asdict(disks)))
    return 0


def _allow_older(arguments: list[str]) -> int:
    options = _cluster_parser("allow-older").parse_args(arguments)
    print(json.dumps({"nodes": allow_outdated(*_disks(options), protocol=_protocol(options))}))
    return 0


def _swap_parser(command: str) -> SentenceParser:
    parser = _cluster_parser(command)
    parser.add_argument("--node", required=True, help="node whose disk is exchanged")
    parser.add_argument(
        "--above",
        required=True,
        type=int,
        help="highest incarnation of that node known to any log or peer",
    )
    return parser


def _bounded(flag: str, number: int, maximum: int) -> int:
    if not 0 <= number <= maximum:
        raise BadConfiguration(f"{flag} must be from 0 to {maximum} (got {number})")
    return number


def _recover(arguments: list[str]) -> int:
    options = _swap_parser("recover").parse_args(arguments)
    root, cluster, members = _disks(options)
    above = _bounded("--above", options.above, INCARNATION_LIMIT)
    if _protocol(options) == ProtocolName.MULTI:
        raise BadConfiguration("recover is for single-decree Paxos; for Multi-Paxos, use new-disk")
    print(
        json.dumps(asdict(replace_disk(root, cluster, members, _member(options, members), above)))
    )
    return 0


def _new_disk(arguments: list[str]) -> int:
    parser = _swap_parser("new-disk")
    parser.add_argument("--disk", required=True, help="name of the new disk; never use one twice")
    parser.add_argument("--epoch", required=True, type=int, help="the cluster's current epoch")
    options = parser.parse_args(arguments)
    root, cluster, members = _disks(options)
    aside = new_disk(
        root,
        cluster,
        members,
        _member(options, members),
        disk=options.disk,
        epoch=_bounded("--epoch", options.epoch, INCARNATION_LIMIT),
        above=_bounded("--above", options.above, INCARNATION_LIMIT),
    )
    print(json.dumps({"aside": aside}))
    return 0


def _restore_disk(arguments: list[str]) -> int:
    options = _swap_parser("restore-disk").parse_args(arguments)
    root, _, members = _disks(options)
    above = _bounded("--above", options.above, INCARNATION_LIMIT)
    aside = restore_disk(root / node_name(_member(options, members)), above=above)
    print(json.dumps({"aside": aside}))
    return 0


def _read(arguments: list[str]) -> int:
    parser = SentenceParser(prog="node read")
    parser.add_argument("directory", help="state directory to read")
    options = parser.parse_args(arguments)
    print(json.dumps(read_directory(Path(options.directory)), ensure_ascii=False))
    return 0


def _parsed[Parsed](flag: str, parse: Callable[[str], Parsed], text: str) -> Parsed:
    try:
        return parse(text)
    except BadConfiguration as error:
        raise BadConfiguration(f"{flag} {error} (got {text!r})") from error


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
