"""Read the public interface of this checkout: commands, log fields, routes, gRPC and more.

The interface has sections. Each section maps a name, spelled as a user would type it, to a
fact. ``interface_kept.py`` compares facts by their form alone:

- ``""``: the name exists;
- any other string, or a number: this exact value;
- a list: at least these items;
- an object: what a command's option or argument accepts. ``required`` lists the spellings
  of which one must be given.

The Python names are in ``documented-names.txt``.
"""

import argparse
import dataclasses
import io
import json
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import redirect_stdout, suppress
from pathlib import Path
from typing import Any, Final
from unittest import mock

import click
from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    EnumDescriptorProto,
    FieldDescriptorProto,
    FileDescriptorProto,
)
from ruamel.yaml import YAML

from node.__main__ import USAGE
from node.__main__ import main as node_main
from node.config import BadConfiguration, Config, setting_docs
from node.multi import codec as multi_codec
from node.multi.etcd_api import kv_names
from node.runtime import exit_codes
from node.wire import control_pb2, kv_pb2, paxos_pb2, peers_pb2
from orchestrator.backends.docker.images.builder import IMAGE_OF_TARGET
from orchestrator.backends.docker.images.fallback_base import BASE_IMAGE
from orchestrator.backends.topology import NODE_COUNTS, Layout
from orchestrator.cli.main import app
from orchestrator.course.assets.stories import list_stories
from orchestrator.course.routes import CourseRoutes
from orchestrator.scenarios.catalog import print_scenarios
from orchestrator.utils.paths import PROJECT
from orchestrator.verification.explore import MESSAGES
from orchestrator.web import create_app
from orchestrator.web.derived import NAME as WHY
from orchestrator.web.files import page_files
from orchestrator.web.security import TOKEN_HEADER
from paxos.events import CATALOGUE
from paxos.explorer import MODELS
from paxos.variants import VARIANTS
from paxos.variants.multi import VARIANTS as MULTI_VARIANTS

Facts = dict[str, Any]
Found = Iterator[tuple[str, Any]]


def read_section(section: str) -> Facts:
    """Return the facts of one section, sorted by name."""
    return dict(sorted(_SECTIONS[section]()))


def read_interface() -> dict[str, Facts]:
    """Return all sections."""
    return {section: read_section(section) for section in _SECTIONS}


# --- command lines --------------------------------------------------------------------


def _commands() -> Found:
    lab = click.Context(app, info_name="paxos-lab", **app.context_settings)
    yield "paxos-lab", {}
    yield from _click_parameters("paxos-lab", lab)
    # Unlike `app.commands`, this list has the scenario steps, such as `kill` and `add`.
    for name in app.list_commands(lab):
        command = app.get_command(lab, name)
        assert command is not None
        # A lazily loaded command exposes its parameters only through its context.
        context = command.make_context(name, [], parent=lab, resilient_parsing=True)
        yield f"paxos-lab {name}", {}
        yield from _click_parameters(f"paxos-lab {name}", context)
    for name in re.findall(r"^  ([a-z-]+) ", USAGE, re.MULTILINE):
        yield f"python -m node {name}", {}
        yield from _node_parameters(f"python -m node {name}", _node_parser(name))


def _click_parameters(command: str, context: click.Context) -> Found:
    # click caches the help option. If an earlier test ran this command without the root command,
    # the cached option lacks the `-h` that the root command adds.
    context.command._help_option = None
    place = 0
    for parameter in context.command.get_params(context):
        info = parameter.to_info_dict()
        if info["param_type_name"] == "argument":
            place += 1
            spellings = [f"argument-{place}"]
        else:
            spellings = [*info["opts"], *info["secondary_opts"]]
        kind = info["type"]
        takes = "text" if kind["param_type"] == "Path" else kind["name"].removesuffix(" range")
        is_flag = info.get("is_flag") or info.get("count")
        # Numeric defaults may be tuned, except for ports, on which clients rely.
        is_amount = takes in ("integer", "float") and "--port" not in spellings
        fact = {
            "takes": "nothing" if is_flag else list(kind.get("choices", ())) or takes,
            "least": None if is_flag else kind.get("min"),
            "most": kind.get("max"),
            "variable": info["envvar"],
            "many": info["multiple"] or info["nargs"] == -1,
            "required": spellings if info["required"] else None,
            "default": str(info["default"]) if info["default"] and not is_amount else None,
        }
        for spelling in spellings:
            yield f"{command} {spelling}", _said(fact)


def _node_parser(command: str) -> argparse.ArgumentParser:
    """Capture the parser of a node command, which exists only while arguments are parsed."""
    seen: list[argparse.ArgumentParser] = []
    with (
        mock.patch.object(argparse.ArgumentParser, "print_help", autospec=True) as print_help,
        suppress(SystemExit),
    ):
        print_help.side_effect = lambda parser, *_: seen.append(parser)
        node_main([command, "--help"])
    return seen[0]


def _node_parameters(command: str, parser: argparse.ArgumentParser) -> Found:
    settings = dict(_settings()) if command.endswith(" serve") else {}
    place = 0
    for action in parser._actions:
        place += not action.option_strings
        spellings = list(action.option_strings) or [f"argument-{place}"]
        fact = {
            "takes": "nothing" if action.nargs == 0 else "text",
            "required": spellings if action.required else None,
        }
        for spelling in spellings:
            yield f"{command} {spelling}", _said(fact | settings.get(spelling, {}))


def _settings() -> Found:
    for field, doc in zip(dataclasses.fields(Config), setting_docs(), strict=True):
        needed = [doc.flag] if doc.default == "must be given" else None
        fact: Facts = {"variable": doc.variable, "required": needed}
        refusal = _refusal(field.metadata["parse"])
        if found := re.fullmatch(r"must be a whole number from (\d+) to (\d+)", refusal):
            fact |= {"takes": "integer", "least": int(found[1]), "most": int(found[2])}
        elif found := re.fullmatch(r"must be (?:one of )?(\w+(?:(?:, | or )\w+)+)", refusal):
            fact |= {"takes": re.split(", | or ", found[1]), "default": doc.default}
        # Clients rely on a node's limits. Its other timeouts and batch sizes may be tuned.
        if re.fullmatch(r"propose_timeout\w*|(?!batch|status)\w+_limit_\w+", doc.name):
            fact["default_at_least"] = int(doc.default)
        yield doc.flag, fact


def _refusal(parse: Callable[[str], Any]) -> str:
    try:
        parse("?")
    except BadConfiguration as error:
        return str(error)
    return ""


def _said(fact: Facts) -> Facts:
    """Return a fact without its ``None`` and ``False`` entries."""
    return {key: value for key, value in fact.items() if value is not None and value is not False}


def _names() -> Found:
    with redirect_stdout(io.StringIO()) as listed:
        print_scenarios(as_json=True)
    for scenario in json.loads(listed.getvalue()):
        yield f"paxos-lab scenario {scenario['name']}", ""
    for name in MULTI_VARIANTS:
        yield f"paxos-lab up --protocol multi --variant {name}", ""
    for name in VARIANTS:
        yield f"paxos-lab variant {name}", ""
    for name in (*MODELS, MESSAGES):
        yield f"paxos-lab explore {name}", ""


def _exit_codes() -> Found:
    for name, code in vars(exit_codes).items():
        if name.startswith("EXIT_"):
            yield f"python -m node: {name.removeprefix('EXIT_')}", code
    for code in re.findall(r"^(?:Exit codes:)? +(\d) \w", app.epilog or "", re.MULTILINE):
        yield f"paxos-lab: {code}", ""


def _environment() -> Found:
    internal = {
        "PAXOS_LAB_FROM_MAKE",
        "PAXOS_LAB_IN_CONTAINER",
        "PAXOS_LAB_PROGRESS_S",
        "PAXOS_LAB_TEMPORARY",
    }
    for path in (PROJECT / "orchestrator").rglob("*.py"):
        for name in re.findall(r'"(_?PAXOS_LAB_[A-Z_]+|DOCKER_HOST)"', _text(path)):
            if name not in internal:
                yield name, ""


def _make() -> Found:
    text = _text(PROJECT / "Makefile")
    own = dict(re.findall(r"^(\w+) := ?(.*)$", text, re.MULTILINE))

    def taken(part: str) -> set[str]:
        names = set(re.findall(r"\$\((\w+)\)", part))
        deeper = [taken(own[name]) for name in names & own.keys()]
        return {name for name in names - own.keys() if name.isupper()}.union(*deeper)

    yield "make", re.findall(r"^(\w+) \?=", text, re.MULTILINE)
    for target, recipe in re.findall(r"^([a-z][a-z%-]*):(?!=)(.*(?:\n\t.*)*)", text, re.MULTILINE):
        variables = taken(recipe) - {"MAKEFILE_LIST"}
        yield f"make {target.replace('%', 'NAME')}", sorted(variables)


# --- containers, server and page ---------------------------------------------------------


def _containers() -> Found:
    document = YAML(typ="safe", pure=True).load(_text(PROJECT / "docker-compose.yml"))
    for kind in ("services", "networks", "volumes"):
        for name, body in document[kind].items():
            place = f"{kind.removesuffix('s')} {name}"
            yield place, body.get("container_name") or body.get("name", "")
            yield f"{place} labels", [f"{label}={text}" for label, text in body["labels"].items()]
            for key in ("environment", "ports", "volumes"):
                if key in body:
                    yield f"{place} {key}", list(body[key])
            if "image" in body:
                yield f"{place} image", body["image"]
    multi = YAML(typ="safe", pure=True).load(_text(PROJECT / "docker-compose.multi.yml"))
    for name, body in multi["volumes"].items():
        yield f"Multi-Paxos volume {name}", body["name"]
    for count in NODE_COUNTS:
        layout = Layout(count)
        ports = f"control {layout.control_port(1)}, public {layout.paxos_port(1)}"
        yield f"n1 of {layout.project}", ports
    for target, image in IMAGE_OF_TARGET.items():
        yield f"docker build --target {target}", image
    yield "make base-image", re.sub(r"\d+\.\d+$", "X.Y", BASE_IMAGE)
    for name in re.findall(r"^ARG (\w+)", _text(PROJECT / "Dockerfile"), re.MULTILINE):
        yield f"docker build --build-arg {name}", ""


def _server() -> Found:
    for route in create_app(Path("no-runs"), extras=[CourseRoutes()]).routes:
        # The names of path parameters do not matter to a client.
        path = re.sub(r"\{\w+(:path)?\}", lambda part: "**" if part[1] else "*", route.path)  # type: ignore[attr-defined]
        for method in route.methods - {"HEAD"}:  # type: ignore[attr-defined]
            yield f"{method} {path}", ""
    yield f"GET /runs/*/{WHY}", ""
    for source in (PROJECT / "orchestrator" / "web").rglob("*.py"):
        for name in re.findall(r'query_params\.get\("(\w+)"', _text(source)):
            yield f"?{name}=", ""
    yield "header of a command", TOKEN_HEADER


def _page() -> Found:
    files = page_files()
    for name, path in files.items():
        if name.endswith(".js") and not name.startswith(("vendor/", "pyodide/")):
            for key in re.findall(r'\bfields\.(?:get|has)\("(\w+)"\)', _text(path)):
                yield f"#{key}", ""
    for lessons in ("lessons/single_lessons.js", "lessons/multi_lessons.js"):
        for name in re.findall(r'^    id: "([\w-]+)"', _text(files[lessons]), re.MULTILINE):
            yield f"#exhibit={name}", ""
    for story in list_stories():
        yield f"#story={story['name']}", ""


def _events() -> Found:
    for name, event in CATALOGUE["events"].items():
        yield name, [field.removesuffix("?") for field in event["fields"]]


def _text(path: Path) -> str:
    return path.read_text(encoding="utf-8")


# --- the wire -------------------------------------------------------------------------------


def _wire() -> Found:
    for module in (paxos_pb2, control_pb2, peers_pb2):
        file = FileDescriptorProto()
        module.DESCRIPTOR.CopyToProto(file)
        for service in file.service:
            yield f"{file.package}.{service.name}", ""
            for method in service.method:
                asked = "stream " * method.client_streaming + method.input_type[1:]
                answered = "stream " * method.server_streaming + method.output_type[1:]
                name = f"{file.package}.{service.name}.{method.name}"
                yield name, f"{asked} -> {answered}"
        for message in file.message_type:
            yield from _message(file.package, message)
        for values in file.enum_type:
            yield from _enum(file.package, values)


def _etcd_api() -> Found:
    """Yield the methods, metadata keys and messages of the Multi-Paxos client API."""
    for name, text in vars(kv_names).items():
        if name.isupper():
            yield text if text.startswith("/") else f"metadata {text}", ""
    file = FileDescriptorProto()
    kv_pb2.DESCRIPTOR.CopyToProto(file)
    # The name of our protobuf package is not on the wire, so it may change.
    for message in file.message_type:
        for name, fact in _message("etcd", message):
            yield name, fact.replace(file.package, "etcd") if isinstance(fact, str) else fact


def _peer_messages() -> Found:
    """Yield the fields of each kind of Multi-Paxos message, which travels as JSON in a OneWay."""
    for kind, fields in multi_codec._FIELDS.items():
        yield kind, sorted({"slot", *fields})


def _message(place: str, message: DescriptorProto) -> Found:
    name = f"{place}.{message.name}"
    yield name, _reserved(message)
    for field in message.field:
        label = FieldDescriptorProto.Label.Name(field.label).removeprefix("LABEL_").lower()
        kind = FieldDescriptorProto.Type.Name(field.type).removeprefix("TYPE_").lower()
        parts = [str(field.number), field.type_name[1:] or kind]
        if label == "repeated" or field.proto3_optional:
            parts.insert(1, label)
        elif field.HasField("oneof_index"):
            parts.append(f"of {message.oneof_decl[field.oneof_index].name}")
        yield f"{name}.{field.name}", " ".join(parts)
    for nested in message.nested_type:
        yield from _message(name, nested)
    for values in message.enum_type:
        yield from _enum(name, values)


def _enum(place: str, values: EnumDescriptorProto) -> Found:
    yield f"{place}.{values.name}", _reserved(values)
    for value in values.value:
        yield f"{place}.{values.name}.{value.name}", value.number


def _reserved(kind: DescriptorProto | EnumDescriptorProto) -> list[str]:
    ranges = [f"reserved {one.start} to {one.end}" for one in kind.reserved_range]
    return [*ranges, *(f"reserved {name}" for name in kind.reserved_name)]


_SECTIONS: Final[Mapping[str, Callable[[], Found]]] = {
    "commands": _commands,
    "names": _names,
    "exit codes": _exit_codes,
    "environment": _environment,
    "make": _make,
    "containers": _containers,
    "server": _server,
    "page": _page,
    "events": _events,
    "wire": _wire,
    "etcd API": _etcd_api,
    "Multi-Paxos messages": _peer_messages,
}
