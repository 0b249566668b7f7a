"""The HTML page of a failure. All of the program's output reaches it through ``_safe``."""

import html
import secrets
import string
from collections.abc import Hashable, Mapping, Sequence
from importlib import resources
from typing import Final

from orchestrator.trial._kv.contents import cut
from orchestrator.trial._kv.diagram import Row, step_time_ns
from orchestrator.trial._kv.journal import CLIENT, Entry, seconds
from orchestrator.trial.report import Result, printable
from paxos.checker._registers import Violation

_JSON_LIMIT_COUNT: Final = 1_000_000
"""The characters of all messages together."""
_STDERR_LIMIT_BYTES: Final = 32 << 10
_SAMPLE_COUNT: Final = 4
_LEAD_COUNT: Final = 8


def render(
    part: str, result: Result, violation: Violation, rows: list[Row], stderr: Mapping[str, bytes]
) -> str:
    """Return the page. ``stderr`` has an entry for each node."""
    places = {row: f"r{at}" for at, row in enumerate(rows)}
    lengths = [len(one.line) for row in rows for one in _samples(row)]
    limit_count = 1 << 14
    while sum(min(one, limit_count) for one in lengths) > _JSON_LIMIT_COUNT:
        limit_count //= 2
    firsts = {row.step: places[row] for row in reversed(rows)}
    account = [
        f'<li><a href="#{firsts.get(number, "r0")}"><time>{seconds(step_time_ns(step))}</time> '
        + _safe(text.replace("\t", ": "))
        + "</a></li>"
        for number, (step, text) in enumerate(zip(violation.steps, result.story, strict=False), 1)
    ]
    last_step = violation.steps.index(violation.operations[-1]) + 1
    leads = _leads(rows)
    links = [
        f'<li><a href="#{places[row]}"><time>{seconds(row.at_ns)}</time> {_label(row, 28)}</a> '
        f"{_tags(row)}</li>"
        for row in sorted(leads, key=lambda row: row.at_ns)
    ]
    template = resources.files(__package__).joinpath("page.html").read_text("utf-8")
    return string.Template(template).substitute(
        nonce=secrets.token_hex(16),
        title=_safe(f"{part} failed: {result.detail}"),
        sentence=_safe(result.sentence),
        hint=_safe(result.hint),
        account="\n".join(account),
        leads="\n".join(links),
        start=next(
            (places[x] for x in leads if x.newer or x.is_rival), firsts.get(last_step, "r0")
        ),
        lane_count=len(stderr) + 1,
        lanes="".join(f'<b data-lane="{name}">{name}</b>' for name in (CLIENT, *stderr)),
        rows="\n".join(_row(row, places, limit_count) for row in rows),
        stderr="\n".join(_stderr(*pair) for pair in stderr.items()),
    )


def _safe(text: str) -> str:
    return html.escape(printable(text), quote=False)


def _leads(rows: list[Row]) -> list[Row]:
    """Choose a highlighted delivery of each type and ballot, the most suspicious one first."""
    found = [row for row in rows if row.kind == "delivered" and (row.sequel or row.relation)]
    # The last rival for the slot of a write is the one that replaced it.
    found.sort(key=lambda row: (not row.newer, -row.at_ns * row.is_rival, not row.sequel))
    kinds: dict[Hashable, Row] = {}
    for row in found:
        kinds.setdefault(row.content and (row.content.kind, row.content.state), row)
    return list(kinds.values())[:_LEAD_COUNT]


def _samples(row: Row) -> Sequence[Entry]:
    return row.entries[:-1][: _SAMPLE_COUNT - 1] + row.entries[-1:]


def _row(row: Row, places: Mapping[Row, str], limit_count: int) -> str:
    step = f'<b class="step">step {row.step}</b> ' if row.step else ""
    head = f'id="{places[row]}" data-kind="{row.kind}" data-step="{row.step}"'
    time = f"<time>{seconds(row.at_ns)}</time>"
    if not row.content:
        return f"<div {head}><p>{time} {step}{_safe(row.text)}</p></div>"
    first, samples = row.entries[0], _samples(row)
    origins = " ".join(places[one] for one in row.origins[:_SAMPLE_COUNT] if one in places)
    texts = [
        f"{_fate(one)}\n{cut(one.line.decode(errors='replace').strip(), limit_count)}"
        for one in samples
    ]
    if omitted_count := len(row.entries) - len(samples):
        texts.insert(-1, f"[{omitted_count:,} more in messages.log]")
    label = _label(row, 160 if row.relation or row.sequel else 56)
    classes = {
        "related": row.relation or row.sequel,
        "older": row.newer,
        "undelivered": first.event != "delivered",
    }
    return (
        f'<details {head} class="{" ".join(name for name in classes if classes[name])}" '
        f'data-from="{first.sender}" data-to="{first.dest}" data-origins="{origins}" '
        f'data-sent="{first.sent_ns}" data-at="{row.at_ns}">'
        f"<summary>{time} {step}{label} {_tags(row)}</summary><pre>"
        + _safe("\n\n".join(texts))
        + "</pre></details>"
    )


def _label(row: Row, limit_count: int) -> str:
    assert row.content, "only a row of messages has a label"
    first, fields = row.entries[0], _safe(cut(row.content.fields, limit_count))
    return f'{first.sender}→{first.dest} <b class="type">{_safe(row.content.kind)}</b> {fields}'


def _tags(row: Row) -> str:
    first, fate = row.entries[0], ""
    if row.kind == "held":
        fate = {"delivered": "held", "lost": "held, then lost"}.get(
            first.event or "", "held to the end"
        )
    elif row.kind in {"lost", "in-flight"}:
        fate = row.kind.replace("-", " ")
    elif first.was_held:
        fate = f"held since {seconds(first.sent_ns)}"
    elif row.kind == "request" and row.content and row.content.kind == "init":
        fate = f"{first.dest} starts"
    tags = {
        "count": f"and {len(row.entries) - 1:,} similar" if row.entries[1:] else "",
        "fate": fate,
        "relation": row.relation,
        "newer": row.newer and f"{first.dest} had already sent {row.newer}",
        "sequel": row.sequel and f"{first.dest} then sent {row.sequel}",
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
        f"<pre>{gap}{_safe(cut(text, _STDERR_LIMIT_BYTES * 2))}</pre></details>"
    )
