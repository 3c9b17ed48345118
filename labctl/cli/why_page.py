"""The overview of `labctl why` as one HTML page, without scripts or external files."""

from __future__ import annotations

import html
from collections.abc import Iterator
from datetime import datetime

from labctl.api.why_overview import Overview
from labctl.base import html_page
from labctl.base.context import Context
from labctl.base.text import Text
from labctl.cli import console
from labctl.cli.why_text import closing, date_and_time, moment, remarks, sections, shown

Mark = tuple[str, str, str]  # time, kind and message
KINDS = {
    **dict.fromkeys(("started", "promoted", "member", "booted", "corosync-started"), "good"),
    **dict.fromkeys(("stopped", "demoted", "shutdown", "fence-delayed"), "plain"),
    **dict.fromkeys(("to-fence", "fenced", "fence-requested"), "fence"),
}
LEGEND = {
    "mark cause": Text("first cause"), "mark bad": Text("fault"), "mark fence": Text("fencing"),
    "mark plain": Text("stop"), "mark good": Text("start or return"), "bar": Text("downtime"),
}  # fmt: skip
TITLE = Text("What happened in the cluster")
STYLE = """
:root { color-scheme: light dark; --line: #8885; --bad: #d5372c;
  --good: #21863c; --fence: #a256d6; --plain: #888 }
body { max-width: 70em; padding: 1em }
section { margin-top: 3em } h2 { margin-bottom: .8em } h3 { font-size: 1em; margin: .8em 0 0 }
ul, li { margin: 0 }
li, h2, .lane > span { overflow-wrap: anywhere } time { font-variant-numeric: tabular-nums; opacity: .75 }
.lane { display: grid; grid-template-columns: min(11rem, 30%) 1fr; gap: 1rem; align-items: center }
.lane[data-resource] { font-style: italic } .lane, .legend { print-color-adjust: exact }
.track { position: relative; height: 1.6rem; border-bottom: 1px solid var(--line) }
.axis { display: flex; justify-content: space-between; font-size: .85rem }
.mark, .bar { position: absolute; top: .4rem; height: .8rem; background: var(--bad) }
.mark { width: .8rem; margin-left: -.4rem; border-radius: 50%; outline: 1px solid Canvas }
.bar { min-width: 2px; opacity: .55 }
.legend span { white-space: nowrap } .legend .bar { width: 1.6rem }
.legend .mark, .legend .bar { position: static; display: inline-block; margin: 0 .4rem -.1rem 1rem }
.good { background: var(--good) } .plain { background: var(--plain) }
.fence { background: var(--fence); border-radius: 0; z-index: 1 } .bad { z-index: 1 }
.cause { box-shadow: 0 0 0 4px var(--bad) }
.code li { font: 12.5px/1.5 ui-monospace, monospace; white-space: pre-wrap }
.legend { font-size: .85rem; text-align: right }
"""


def page(overview: Overview, context: Context) -> str:
    return html_page.document(TITLE, "\n".join(_body(overview)), context, STYLE)


def _text(text: str) -> str:
    return html.escape(console.translate(shown(text)))


def _body(overview: Overview) -> Iterator[str]:
    yield f"<h1>{_text(TITLE)}</h1>"
    yield from (f"<p>{_text(line)}</p>" for line in (*remarks(overview), *closing(overview)))
    for reason in overview.reasons:
        yield f"<p>{_text(reason.message)} <code>{_text(reason.hint)}</code></p>"
    times = [f"<time>{date_and_time(overview, incident.time)}</time>" for incident in overview.incidents]
    yield "<ol>"
    for number, incident in enumerate(overview.incidents):
        yield f'<li>{times[number]} <a href="#incident-{number + 1}">{_text(incident.cause.message)}</a></li>'
    yield "</ol>"
    for number, incident in enumerate(overview.incidents):
        yield f'<section id="incident-{number + 1}">\n<h2>{times[number]} {_text(incident.summary)}</h2>'
        yield from _timeline(overview, number)
        for label, lines in sections(overview, incident, in_full=True):
            style = "" if isinstance(lines[0], Text) else ' class="code"'
            yield f"<h3>{_text(label)}</h3>\n<ul{style}>"
            yield from (f"<li>{_text(line)}</li>" for line in lines)
            yield "</ul>"
        yield "</section>"


def _timeline(overview: Overview, number: int) -> Iterator[str]:
    """A lane for each node with its events, and one for each resource with its downtime."""
    incident = overview.incidents[number]
    lanes: dict[str, list[Mark]] = {
        node: [] for node in sorted({*incident.nodes, *(log.node for log in overview.logs)})
    }
    for node in [incident.cause.node] if incident.cause.node else incident.nodes:
        lanes[node].append((incident.time, "cause", incident.cause.message))
    for event in incident.consequences:
        lanes.setdefault(event.node, []).append((event.time, KINDS.get(event.kind, "bad"), event.message))
    times = [incident.time, *(own.time for own in incident.consequences)]
    times += [time for own in incident.downtime for time in (own.start, own.end) if time]
    first, last = min(times, key=datetime.fromisoformat), max(times, key=datetime.fromisoformat)
    start = datetime.fromisoformat(first)
    length = max((datetime.fromisoformat(last) - start).total_seconds(), 1.0)

    def percent(time: str) -> float:
        return 100 * (datetime.fromisoformat(time) - start).total_seconds() / length

    def lane(kind: str, name: str, content: str) -> str:
        label = _text(name)
        track = f'<div class="track">{content}</div>'
        return f'<div class="lane" data-{kind}="{label}"><span>{label}</span>{track}</div>'

    for node, marks in lanes.items():
        yield lane("node", node, "".join(
            f'<span class="mark {kind}" style="left:{percent(time):.2f}%"'
            f' title="{moment(overview, time):%H:%M:%S} {_text(message)}"></span>'
            for time, kind, message in marks
        ))  # fmt: skip
    bars: dict[str, list[str]] = {}
    for outage in incident.downtime:
        left, right = percent(outage.start), percent(outage.end) if outage.end else 100
        style = f"left:{left:.2f}%;width:{right - left:.2f}%"
        bars.setdefault(outage.resource, []).append(
            f'<span class="bar" style="{style}" title="{_text(outage.message)}"></span>'
        )
    yield from (lane("resource", resource, "".join(own)) for resource, own in bars.items())
    ends = "".join(f"<time>{moment(overview, time):%H:%M:%S}</time>" for time in (first, last))
    yield f'<div class="lane"><span></span><div class="axis">{ends}</div></div>'
    keys = (f'<span><span class="{style}"></span>{_text(label)}</span>' for style, label in LEGEND.items())
    yield f'<div class="legend">{" ".join(keys)}</div>'
