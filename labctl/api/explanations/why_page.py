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
    incidents_with_faults,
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
    """Render an overview as a complete HTML document, in the language of the context."""
    with context.active():
        return html_page.document(TITLE, "\n".join(_body(overview)), context, STYLE)


def _text(text: str) -> str:
    """Turn a text into HTML: translated and escaped. A message names labctl as the user has called it."""
    translated = current().translate(shown(text))
    return html.escape(as_invoked(translated) if isinstance(text, Text) else translated)


def _body(overview: Overview) -> Iterator[str]:
    """Yield the page's HTML: the answer, an index of the incidents, a section for each, and closing notes."""
    formatter = OverviewText.of(overview)
    yield f"<h1>{_text(TITLE)}</h1>"
    for reason in overview.reasons:  # the scheduler's decisions in a saved CIB, or what runs twice in a lab
        yield f"<p>{_text(reason.message)} <code>{_text(reason.hint)}</code></p>"
    yield from (f"<p>{_text(line)}</p>" for line in formatter.answer(overview))
    if stopped_resources := stopped_line(overview):
        yield f"<p>{_text(stopped_resources)}</p>"
    if len(overview.incidents) > 1:
        yield from _incident_index(formatter, overview)
    for number, incident in enumerate(overview.incidents, 1):
        yield f'<section id="incident-{number}">'
        yield f"<h2>{number}. <time>{formatter.time(incident.time)}</time> {_text(incident.summary)}</h2>"
        if formatter.time(incident.time):  # it is empty for logs without times
            yield from _timeline(formatter, incident)
        yield from (_section(section, "h3") for section in formatter.sections(incident))
        yield "</section>"
    yield from (_section(section, "h2") for section in formatter.closing_sections(overview))


def _incident_index(formatter: OverviewText, overview: Overview) -> Iterator[str]:
    """Yield the HTML of the lists that link to the incidents, and of their common timeline.

    The incidents with a fault come first, and then those that are only stops, moves or shutdowns.
    """
    if fault_incidents := incidents_with_faults(overview):
        heading = Text("{count} incidents, the worst first", count=len(fault_incidents))
        yield from _incident_list(
            formatter, heading if len(fault_incidents) > 1 else Text("Incident"), fault_incidents
        )
    for label, changes in change_lists(overview).items():
        yield from _incident_list(formatter, label, changes)
    yield from _timeline_of_all(formatter, overview.incidents)


def _incident_list(
    formatter: OverviewText, heading: str, incidents: Sequence[tuple[int, Incident]]
) -> Iterator[str]:
    """Yield the HTML of a heading and a list of links to incidents. Each incident comes with its number."""
    yield f'<h2>{_text(heading)}</h2>\n<ol class="worst">'
    for number, incident in incidents:
        link = f'<a href="#incident-{number}">{formatter.time(incident.time)}</a>'
        yield f'<li value="{number}">{link} {_text(incident.summary)}</li>'
    yield "</ol>"


def _section(section: TextSection, heading_tag: str) -> str:
    """Render a section as an HTML heading and a list. heading_tag: e.g. "h2"."""
    # The consequences ("Then") are numbered, because the timeline's marks refer to them by number.
    list_tag = "ol" if section.label is THEN else "ul"
    style = ' class="code"' if section.is_code else ""
    items = "\n".join(f"<li>{_text(line)}</li>" for line in section.lines)
    return (
        f"<{heading_tag}>{_text(section.label)}</{heading_tag}>\n<{list_tag}{style}>\n{items}\n</{list_tag}>"
    )


class _Mark(NamedTuple):
    time: str
    kind: str
    label: str
    message: str


class _Scale:
    """The period of some incidents. Its ticks are whole seconds apart."""

    def __init__(self, formatter: OverviewText, incidents: Sequence[Incident]) -> None:
        """Choose a time axis that covers the incidents with all their consequences and outages."""
        self._formatter = formatter
        times = [incident.time for incident in incidents]
        times += [step.time for incident in incidents for step in incident.consequences]
        for incident in incidents:
            for outage in incident.downtime:
                times += [outage.start, outage.end] if outage.end else [outage.start]
        moments = list(map(formatter.moment, times))
        self._start = min(moments).replace(microsecond=0)
        total_seconds = (max(moments) - self._start).total_seconds()
        # Rounded up to whole seconds, so that the last tick is after the last moment.
        self._tick_interval = timedelta(seconds=total_seconds // (TICKS - 1) + 1)

    def _percent(self, time: str) -> float:
        """Return the position of a time on the axis, in percent of its width."""
        return 100 * ((self._formatter.moment(time) - self._start) / self._tick_interval) / (TICKS - 1)

    def marks(self, marks: Sequence[_Mark]) -> Iterator[str]:
        """Yield the HTML of the marks on a lane. Marks that would overlap are drawn as one."""
        groups: list[list[_Mark]] = []
        for mark in sorted(marks, key=lambda mark: self._percent(mark.time)):
            if not groups or self._percent(mark.time) - self._percent(groups[-1][0].time) > MARK_PERCENT:
                groups.append([])
            groups[-1].append(mark)
        for group in groups:
            labels = [mark.label for mark in group]
            label = ",".join(labels) if len(labels) <= 3 else f"{labels[0]}…{labels[-1]}"
            # The group gets the style of its most important mark, which is the first in LEGEND.
            css_class = min((f"mark {mark.kind}" for mark in group), key=list(LEGEND).index)
            tooltip_lines = [_text(self._formatter.timed(mark.time, mark.message)) for mark in group]
            title = "&#10;".join(tooltip_lines)  # a line break within an attribute
            left = self._percent(group[0].time)
            yield f'<span class="{css_class}" style="left:{left:.2f}%" title="{title}">{label}</span>'

    def bar(self, outage: Downtime) -> str:
        """Return the HTML of an outage's bar. An outage without an end lasts until the end of the axis."""
        left = self._percent(outage.start)
        right = self._percent(outage.end) if outage.end else 100
        style = f"left:{left:.2f}%;width:{right - left:.2f}%"
        return f'<span class="bar" style="{style}" title="{_text(outage.message)}"></span>'

    def axis(self) -> str:
        """Return the HTML of the time axis. Its labels include the date if it spans more than one day."""
        ticks = [self._start + self._tick_interval * number for number in range(TICKS)]
        pattern = "%H:%M:%S" if ticks[0].date() == ticks[-1].date() else "%H:%M:%S\n%Y-%m-%d"
        labels = "".join(
            f'<time style="left:{100 * number // (TICKS - 1)}%">{tick:{pattern}}</time>'
            for number, tick in enumerate(ticks)
        )
        return f'<div class="lane"><span></span><div class="axis">{labels}</div></div>'


def _lane(kind: str, name: str, label: str, content: Iterable[str]) -> str:
    """Return the HTML of one row of a timeline. `label` and `content` are HTML already.

    kind, name: what the row shows, e.g. "node" and its name. They become a data attribute.
    """
    track = f'<div class="track">{"".join(content)}</div>'
    return f'<div class="lane" data-{kind}="{_text(name)}"><span>{label}</span>{track}</div>'


def _timeline_of_all(formatter: OverviewText, incidents: Sequence[Incident]) -> Iterator[str]:
    """Yield the HTML of a timeline with a lane for each incident, which shows its longest outage."""
    # Incidents from logs without times cannot be drawn.
    incident_by_number = {
        number: incident for number, incident in enumerate(incidents, 1) if formatter.time(incident.time)
    }
    if not incident_by_number:
        return
    scale = _Scale(formatter, list(incident_by_number.values()))
    heading = Text("Timeline")
    yield f'<h2>{_text(heading)}</h2>\n<div class="all">'
    for number, incident in incident_by_number.items():
        # An outage without an end counts as the longest.
        shortest_first = sorted(
            incident.downtime, key=lambda outage: (outage.end is None, outage.seconds or 0)
        )
        bars = [scale.bar(shortest_first[-1])] if shortest_first else []
        mark = _Mark(incident.time, "plain" if incident.intended else "bad", str(number), incident.summary)
        label = f'<a href="#incident-{number}">{number}.</a> {_text(incident.cause.message)}'
        yield _lane("incident", str(number), label, [*bars, *scale.marks([mark])])
    yield f"{scale.axis()}{_legend(['mark bad', 'mark plain', 'bar'])}</div>"


def _timeline(formatter: OverviewText, incident: Incident) -> Iterator[str]:
    """Yield the HTML of an incident's timeline: each node with its events, each resource with its outages."""
    scale = _Scale(formatter, [incident])
    marks_by_node: dict[str, list[_Mark]] = {node: [] for node in sorted(incident.nodes)}
    # A cause that is about no single node is marked on all of them.
    cause_nodes = [incident.cause.node] if incident.cause.node else incident.nodes
    for node in cause_nodes:
        marks_by_node[node].append(_Mark(incident.time, "cause", "!", incident.cause.message))
    for number, step in enumerate(incident.consequences, 1):
        marks_by_node.setdefault(step.node, []).append(
            _Mark(step.time, KINDS.get(step.kind, "bad"), str(number), step.message)
        )
    yield from (
        _lane("node", node, _text(short(node)), scale.marks(marks)) for node, marks in marks_by_node.items()
    )
    for resource in dict.fromkeys(outage.resource for outage in incident.downtime):
        bars = (scale.bar(outage) for outage in incident.downtime if outage.resource == resource)
        yield _lane("resource", resource, _text(resource), bars)
    yield scale.axis() + _legend(LEGEND)


def _legend(styles: Iterable[str]) -> str:
    keys = (f'<span><span class="{style}"></span>{_text(LEGEND[style])}</span>' for style in styles)
    return f'<div class="legend">{" ".join(keys)}</div>'
