"""The overview of `labctl why` as one HTML page, without scripts or external files."""

from __future__ import annotations

import html
from collections.abc import Iterable, Iterator, Sequence
from datetime import timedelta
from typing import NamedTuple

from labctl.api.explanations.why_result import Overview
from labctl.api.explanations.why_text import (
    THEN,
    OverviewText,
    TextSection,
    change_lists,
    faults_of,
    shown,
    stopped_line,
)
from labctl.base import html_page
from labctl.base.context import Context, current
from labctl.base.host_names import short
from labctl.base.text import Text, as_invoked
from labctl.diagnose.incidents.result import Downtime, Incident

TICKS = 5
MARK_PERCENT = 7  # marks that are closer than this share a label
KINDS = {
    **dict.fromkeys(("started", "promoted", "member", "booted", "corosync-started"), "good"),
    **dict.fromkeys(("stopped", "demoted", "shutdown", "fence-delayed"), "plain"),
    **dict.fromkeys(("to-fence", "fenced", "fence-requested"), "fence"),
}
LEGEND = {
    "mark cause": Text("first cause"), "mark fence": Text("fencing"), "mark bad": Text("fault"),
    "mark plain": Text("stop"), "mark good": Text("start or return"), "bar": Text("downtime"),
}  # fmt: skip
TITLE = Text("What happened in the cluster")
STYLE = """
:root { color-scheme: light dark; --line: #8885; --bad: #d5372c;
  --good: #21863c; --fence: #a256d6; --plain: #707070 }
body { max-width: 70em; padding: 1em }
section { margin-top: 3em } h2 { margin-bottom: .8em } h3 { font-size: 1em; margin: .8em 0 0 }
ul, ol, li { margin: 0 }
li, h2, .lane > span { overflow-wrap: anywhere } time { font-variant-numeric: tabular-nums; opacity: .75 }
.lane { display: grid; grid-template-columns: min(9rem, 25%) 1fr; gap: 1.6rem; align-items: center;
  padding-right: 1.5rem }
.all .lane { grid-template-columns: 45% 1fr; font-size: .85rem }
.all .lane > span { white-space: nowrap; overflow: hidden; text-overflow: ellipsis }
.lane[data-resource] { font-style: italic } .lane, .legend { print-color-adjust: exact }
.track { position: relative; height: 1.7rem; border: solid var(--line); border-width: 0 1px 1px 0;
  background: linear-gradient(90deg, var(--line) 1px, transparent 0) 0 / 25% }
.axis { position: relative; height: 2.2rem; font-size: .75rem; line-height: 1.3 }
.axis time { position: absolute; transform: translateX(-50%); white-space: pre; text-align: center }
@media (max-width: 45em) { .axis time:nth-child(even) { display: none } }
.mark, .bar { position: absolute; top: .3rem; height: 1.1rem; background: var(--bad) }
.mark { min-width: .6rem; padding: 0 .25rem; transform: translateX(-50%); border-radius: .55rem;
  color: white; font: 600 .72rem/1.1rem system-ui; text-align: center; white-space: nowrap }
.bar { min-width: 2px; opacity: .45 }
.legend span { white-space: nowrap } .legend .bar { width: 1.6rem }
.legend .mark, .legend .bar { position: static; display: inline-block; transform: none;
  margin: 0 .4rem -.2rem 1rem }
.good { background: var(--good) } .plain { background: var(--plain) }
.fence { background: var(--fence); border-radius: 0 }
.cause { outline: 2px solid var(--bad); outline-offset: 1px }
.code li { font: 12.5px/1.5 ui-monospace, monospace; white-space: pre-wrap }
.legend { font-size: .85rem; text-align: right } .worst li { margin: .4em 0 }
"""


def page(overview: Overview, context: Context) -> str:
    with context.active():
        return html_page.document(TITLE, "\n".join(_body(overview)), context, STYLE)


def _text(text: str) -> str:
    translated = current().translate(shown(text))
    return html.escape(as_invoked(translated) if isinstance(text, Text) else translated)


def _body(overview: Overview) -> Iterator[str]:
    text = OverviewText.of(overview)
    yield f"<h1>{_text(TITLE)}</h1>"
    for reason in overview.reasons:
        yield f"<p>{_text(reason.message)} <code>{_text(reason.hint)}</code></p>"
    yield from (f"<p>{_text(line)}</p>" for line in text.answer(overview))
    if stopped := stopped_line(overview):
        yield f"<p>{_text(stopped)}</p>"
    if len(overview.incidents) > 1:
        if faults := faults_of(overview):
            heading = Text("{count} incidents, the worst first", count=len(faults))
            yield from _incident_list(text, heading if len(faults) > 1 else Text("Incident"), faults)
        for label, changes in change_lists(overview).items():
            yield from _incident_list(text, label, changes)
        yield from _timeline_of_all(text, overview.incidents)
    for number, incident in enumerate(overview.incidents, 1):
        yield f'<section id="incident-{number}">'
        yield f"<h2>{number}. <time>{text.time(incident.time)}</time> {_text(incident.summary)}</h2>"
        yield from _timeline(text, incident) if text.time(incident.time) else ()
        yield from (_section(section, "h3") for section in text.sections(incident))
        yield "</section>"
    yield from (_section(section, "h2") for section in text.closing_sections(overview))


def _incident_list(
    text: OverviewText, heading: str, incidents: Sequence[tuple[int, Incident]]
) -> Iterator[str]:
    yield f'<h2>{_text(heading)}</h2>\n<ol class="worst">'
    for number, incident in incidents:
        link = f'<a href="#incident-{number}">{text.time(incident.time)}</a>'
        yield f'<li value="{number}">{link} {_text(incident.summary)}</li>'
    yield "</ol>"


def _section(section: TextSection, heading: str) -> str:
    tag = "ol" if section.label is THEN else "ul"  # the timeline's marks have these numbers
    style = ' class="code"' if section.is_code else ""
    items = "\n".join(f"<li>{_text(line)}</li>" for line in section.lines)
    return f"<{heading}>{_text(section.label)}</{heading}>\n<{tag}{style}>\n{items}\n</{tag}>"


class _Mark(NamedTuple):
    time: str
    kind: str
    label: str
    message: str


class _Scale:
    """The period of some incidents. Its ticks are whole seconds apart."""

    def __init__(self, text: OverviewText, incidents: Sequence[Incident]) -> None:
        times = [incident.time for incident in incidents]
        times += [step.time for incident in incidents for step in incident.consequences]
        times += [
            time
            for incident in incidents
            for outage in incident.downtime
            for time in (outage.start, outage.end)
            if time
        ]
        moments = list(map(text.moment, times))
        self._text, self._start = text, min(moments).replace(microsecond=0)
        self._step = timedelta(seconds=(max(moments) - self._start).total_seconds() // (TICKS - 1) + 1)

    def _percent(self, time: str) -> float:
        return 100 * ((self._text.moment(time) - self._start) / self._step) / (TICKS - 1)

    def marks(self, marks: Sequence[_Mark]) -> Iterator[str]:
        groups: list[list[_Mark]] = []
        for mark in sorted(marks, key=lambda mark: self._percent(mark.time)):
            if not groups or self._percent(mark.time) - self._percent(groups[-1][0].time) > MARK_PERCENT:
                groups.append([])
            groups[-1].append(mark)
        for group in groups:
            labels = [mark.label for mark in group]
            label = ",".join(labels) if len(labels) <= 3 else f"{labels[0]}…{labels[-1]}"
            kind = min((f"mark {mark.kind}" for mark in group), key=list(LEGEND).index)
            title = "&#10;".join(_text(self._text.timed(mark.time, mark.message)) for mark in group)
            left = self._percent(group[0].time)
            yield f'<span class="{kind}" style="left:{left:.2f}%" title="{title}">{label}</span>'

    def bar(self, outage: Downtime) -> str:
        left, right = self._percent(outage.start), self._percent(outage.end) if outage.end else 100
        style = f"left:{left:.2f}%;width:{right - left:.2f}%"
        return f'<span class="bar" style="{style}" title="{_text(outage.message)}"></span>'

    def axis(self) -> str:
        ticks = [self._start + self._step * number for number in range(TICKS)]
        pattern = "%H:%M:%S" if ticks[0].date() == ticks[-1].date() else "%H:%M:%S\n%Y-%m-%d"
        labels = "".join(
            f'<time style="left:{100 * number // (TICKS - 1)}%">{tick:{pattern}}</time>'
            for number, tick in enumerate(ticks)
        )
        return f'<div class="lane"><span></span><div class="axis">{labels}</div></div>'


def _lane(kind: str, name: str, label: str, content: Iterable[str]) -> str:
    """label, content: HTML."""
    track = f'<div class="track">{"".join(content)}</div>'
    return f'<div class="lane" data-{kind}="{_text(name)}"><span>{label}</span>{track}</div>'


def _timeline_of_all(text: OverviewText, incidents: Sequence[Incident]) -> Iterator[str]:
    """A lane for each incident, with its longest downtime."""
    timed = {number: incident for number, incident in enumerate(incidents, 1) if text.time(incident.time)}
    if not timed:
        return
    scale = _Scale(text, list(timed.values()))
    heading = Text("Timeline")
    yield f'<h2>{_text(heading)}</h2>\n<div class="all">'
    for number, incident in timed.items():
        longest = sorted(incident.downtime, key=lambda outage: (outage.end is None, outage.seconds or 0))[-1:]
        mark = _Mark(incident.time, "plain" if incident.intended else "bad", str(number), incident.summary)
        label = f'<a href="#incident-{number}">{number}.</a> {_text(incident.cause.message)}'
        yield _lane("incident", str(number), label, [*map(scale.bar, longest), *scale.marks([mark])])
    yield f"{scale.axis()}{_legend(['mark bad', 'mark plain', 'bar'])}</div>"


def _timeline(text: OverviewText, incident: Incident) -> Iterator[str]:
    """A lane for each node with its events, and one for each resource with its downtime."""
    scale = _Scale(text, [incident])
    lanes: dict[str, list[_Mark]] = {node: [] for node in sorted(incident.nodes)}
    for node in [incident.cause.node] if incident.cause.node else incident.nodes:
        lanes[node].append(_Mark(incident.time, "cause", "!", incident.cause.message))
    for number, step in enumerate(incident.consequences, 1):
        lanes.setdefault(step.node, []).append(
            _Mark(step.time, KINDS.get(step.kind, "bad"), str(number), step.message)
        )
    yield from (_lane("node", node, _text(short(node)), scale.marks(marks)) for node, marks in lanes.items())
    for resource in dict.fromkeys(outage.resource for outage in incident.downtime):
        bars = (scale.bar(outage) for outage in incident.downtime if outage.resource == resource)
        yield _lane("resource", resource, _text(resource), bars)
    yield scale.axis() + _legend(LEGEND)


def _legend(styles: Iterable[str]) -> str:
    keys = (f'<span><span class="{style}"></span>{_text(LEGEND[style])}</span>' for style in styles)
    return f'<div class="legend">{" ".join(keys)}</div>'
