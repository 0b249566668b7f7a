"""The page with a part's diagram. The program's output reaches it only through ``_safe``."""

import contextlib
import html
import json
import secrets
import string
from collections.abc import Mapping
from importlib import resources
from typing import Any, Final

from orchestrator.trial.kv.diagram import PASSED_PERIOD_S, DiagramRow, Focus, step_time_ns
from orchestrator.trial.kv.journal import CLIENT, Entry, seconds
from orchestrator.trial.report import Outcome, PartResult, printable

_JSON_LIMIT_COUNT: Final = 1_000_000
"""The characters of all messages together."""
_STDERR_LIMIT_BYTES: Final = 32 << 10
_ORIGIN_LIMIT_COUNT: Final = 4
_DEPTH_LIMIT_COUNT: Final = 12
_HELD: Final = {"delivered": "held", "lost": "held, then lost"}
_VERDICTS: Final = {Outcome.KEPT: "passed", Outcome.BROKEN: "failed"}
_EXCERPT: Final = f"The diagram shows at most {PASSED_PERIOD_S} s from the first write on."
_UNLISTED: Final = frozenset({"type", "msg_id", "in_reply_to"})


def render(
    part: str, result: PartResult, focus: Focus, rows: list[DiagramRow], stderr: Mapping[str, bytes]
) -> str:
    """Return the page. ``stderr`` has an entry for each node."""
    places = {row: f"r{index}" for index, row in enumerate(rows)}
    lengths = [len(entry.line) for row in rows for entry in row.entries[:1]]
    limit_count = 1 << 14
    while sum(min(length, limit_count) for length in lengths) > _JSON_LIMIT_COUNT:
        limit_count //= 2
    firsts = {row.step: places[row] for row in reversed(rows)}
    account = [
        f'<li><a href="#{firsts.get(number, "r0")}"><time>{seconds(step_time_ns(step))}</time> '
        + _safe(text.replace("\t", ": "))
        + "</a></li>"
        for number, (step, text) in enumerate(zip(focus.steps, result.story, strict=False), 1)
    ]
    account = account or [f"<li>{_safe(text)}</li>" for text in result.story]
    verdict = _VERDICTS.get(result.outcome, "has no verdict")
    template = resources.files(__package__).joinpath("page.html").read_text("utf-8")
    return string.Template(template).substitute(
        nonce=secrets.token_hex(16),
        title=_safe(f"{part} {verdict}: {result.detail}".removesuffix(": ")),
        sentence=_EXCERPT if result.outcome is Outcome.KEPT else _safe(result.sentence),
        hint=_safe(result.hint),
        account="\n".join(account),
        start=next((places[row] for row in rows if row.is_opening), "rows"),
        opening=focus.opening,
        lane_count=len(stderr) + 1,
        lanes="".join(f'<b data-lane="{name}">{name}</b>' for name in (CLIENT, *stderr)),
        rows="\n".join(_row(row, places, limit_count) for row in rows),
        stderr="\n".join(_stderr(*pair) for pair in stderr.items()),
    )


def _safe(text: str) -> str:
    return html.escape(printable(text), quote=False)


def _cut(text: str, limit_count: int) -> str:
    return text if len(text) <= limit_count else text[: limit_count - 1] + "…"


def _row(row: DiagramRow, places: Mapping[DiagramRow, str], limit_count: int) -> str:
    step = f'<b class="step">step {row.step}</b> ' if row.step else ""
    head = f'id="{places[row]}" data-kind="{row.kind}" data-step="{row.step}"'
    time = f"<time>{seconds(row.at_ns)}</time>"
    if not row.entries:
        return f"<div {head}><p>{time} {step}{_safe(row.text)}</p></div>"
    first = row.entries[0]
    origins = " ".join(places[o] for o in row.origins[:_ORIGIN_LIMIT_COUNT] if o in places)
    classes = {"related": row.values, "undelivered": first.event != "delivered"}
    return (
        f'<details {head} class="{" ".join(name for name in classes if classes[name])}" '
        f'data-from="{first.sender}" data-to="{first.dest}" data-origins="{origins}" '
        f'data-sent="{first.sent_ns}" data-at="{row.at_ns}">'
        f"<summary>{time} {step}{_label(row)} {_tags(row)}</summary><pre>"
        + _safe(f"{_fate(first)}\n{_cut(first.line.decode(errors='replace').strip(), limit_count)}")
        + "</pre></details>"
    )


def _label(row: DiagramRow) -> str:
    """Return a message's sender, destination and type, and its fields with the short ones first."""
    first = row.entries[0]
    message = dict[str, Any]()
    with contextlib.suppress(ValueError, RecursionError):
        message = json.loads(first.line)
    body = message.get("body", {})
    fields = [f"{name}={_text(body[name])}" for name in body if name not in _UNLISTED]
    fields.sort(key=lambda field: len(field) > 32)
    sender = message.get("src") if first.sender == CLIENT else first.sender
    route = _safe(_cut(f"{sender}→{_text(message.get('dest'))}", 40))
    kind = _safe(_cut(_text(body.get("type", "(no type)")), 60))
    shown = _safe(_cut(" ".join(fields), 240 if row.values or row.step else 100))
    return f'{route} <b class="type">{kind}</b> {shown}'


def _text(item: Any, depth: int = 0) -> str:
    """Return a value without quotation marks, which would take much of a label."""
    if depth > _DEPTH_LIMIT_COUNT:
        return "…"
    if isinstance(item, dict):
        return "{" + " ".join(f"{name}:{_text(item[name], depth + 1)}" for name in item) + "}"
    if isinstance(item, list):
        return "[" + ",".join(_text(element, depth + 1) for element in item) + "]"
    return item.replace('"', "") if isinstance(item, str) else json.dumps(item)


def _tags(row: DiagramRow) -> str:
    first = row.entries[0]
    fate = ""
    if row.kind == "held":
        fate = _HELD.get(first.event or "", "held to the end")
    elif row.kind in {"lost", "in-flight"}:
        fate = row.kind.replace("-", " ")
    elif first.was_held:
        fate = f"held since {seconds(first.sent_ns)}"
    elif row.kind == "request" and b'"type":"init"' in first.line:
        fate = f"{first.dest} starts"
    tags = {
        "count": f"{len(row.entries):,} times" if row.entries[1:] else "",
        "fate": fate,
        "values": f"contains {', '.join(row.values)}" if row.values else "",
    }
    return " ".join(f'<i class="{name}">{_safe(text)}</i>' for name, text in tags.items() if text)


def _fate(entry: Entry) -> str:
    text = f"sent at {seconds(entry.sent_ns)}{', held' if entry.was_held else ''}"
    if entry.ended_ns and entry.event in {"delivered", "lost"}:
        text += f", {entry.event} at {seconds(entry.ended_ns)}"
    return text


def _stderr(name: str, output: bytes) -> str:
    text = output[-_STDERR_LIMIT_BYTES:].decode(errors="replace").replace("\r\n", "\n").expandtabs()
    gap = f"[the start is in {name}.stderr]\n" if len(output) > _STDERR_LIMIT_BYTES else ""
    return (
        f'<details data-stderr="{name}"><summary>{name}: {len(output):,} bytes</summary>'
        f"<pre>{gap}{_safe(_cut(text, _STDERR_LIMIT_BYTES * 2))}</pre></details>"
    )
