"""Finds the output of `pcs config` in a pasted text, and arranges its lines by their indentation."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from labctl.pacemaker.cibfile import foreign, transcript
from labctl.pacemaker.cibfile.line_report import InputLine
from labctl.pacemaker.cibfile.pcs_config import wrapping
from labctl.pacemaker.cibfile.pcs_config.entries import ListingEntry

MAX_DEPTH = 20
HEADING = re.compile(
    r"(?:Cluster Name|Cluster Properties):(?: \S+)?"
    r"|(?:Corosync Nodes|Pacemaker Nodes|Resources|Stonith Devices|Fencing Levels|Alerts|Tags|Quorum"
    r"|(?:Location|Order|Ordering|Colocation|Ticket)(?: Set)? Constraints"
    r"|(?:Resources|Operations) Defaults|Node Attributes):"
)
# `pcs resource config` prints these without a heading.
RESOURCE = re.compile(r"Resource: \S+ \((?:class|provider|type)=.*|(?:Group|Clone|Master|Bundle): \S+")
# Text that belongs to a listing wherever it stands, or that marks an omission.
PART_OF_LISTING = re.compile(
    r"\((?:id|score|kind):|^(?:Attributes|Meta Attrs|Meta Attributes|Operations):|^\W?(?:\.\.\.|…|snip)\W?$"
)
# Code fences and separators of a post, and lines of pcs that do not concern the CIB.
IGNORED = re.compile(r"[-=~`_]{3,}\w*|UID/GID: .*|Pacemaker Remote Nodes:")


@dataclass
class ConfigListing:
    """The output of `pcs config`, or of the commands that print its parts.

    sections: the headings, with their entries below them.  stray_lines: those that fit nowhere in it.
    rows: the numbers of the text's rows that it occupies.
    """

    sections: list[ListingEntry] = field(default_factory=list)
    stray_lines: list[InputLine] = field(default_factory=list)
    rows: set[int] = field(default_factory=set)

    @property
    def first_line(self) -> InputLine:
        return self.sections[0].line

    @property
    def is_whole(self) -> bool:
        """Whether it reaches from the nodes to the properties, which every running cluster has."""
        return bool(self.node_names("Pacemaker Nodes") and self.section("Cluster Properties"))

    def primitives(self) -> dict[str, InputLine]:
        """The first line of each primitive, by its id."""
        return {
            entry.text.split()[1]: entry.line
            for entry in self.entries()
            if RESOURCE.fullmatch(entry.text) and "=" in entry.text
        }

    def section(self, heading: str) -> ListingEntry | None:
        for section in self.sections:
            if section.label == heading:
                return section
        return None

    def entries(self) -> Iterator[ListingEntry]:
        for section in self.sections:
            yield from section.walk()

    def node_names(self, heading: str) -> list[str]:
        """The names in a section of nodes. `pcs status nodes` has the same headings, with `Online: …`."""
        section = self.section(heading)
        if section is None or any(child.text.split()[0].endswith(":") for child in section.children):
            return []
        return " ".join(child.text for child in section.children).split()


def listings(text: str) -> list[ConfigListing]:
    """The listings in a text that are whole or show a resource, in their order."""
    finder = _ListingFinder()
    for number, row in enumerate(text.translate(transcript.SPACES).split("\n"), 1):
        finder.read_row(number, row.expandtabs().rstrip())
    finder.end_section()
    return [listing for listing in finder.listings if listing.is_whole or listing.primitives()]


@dataclass
class _OpenSection:
    """A section whose end has not been seen yet.

    margin: the column of its heading.  rows: their text is still indented relative to the margin.
    """

    heading: InputLine
    margin: int
    has_heading: bool = True
    rows: list[InputLine] = field(default_factory=list)


class _ListingFinder:
    """Sorts the rows of a text into the sections of listings, and skips the commands and prose between."""

    def __init__(self) -> None:
        self.listings = [ConfigListing()]
        self._section: _OpenSection | None = None
        self._follows_empty_row = False

    def read_row(self, number: int, row: str) -> None:
        """Add a row to the open section of `pcs config`, or let it end that and possibly start another."""
        text = row.lstrip(" >")  # a mail may quote the output
        column = len(row) - len(text)
        section = self._section
        if not text:
            self._follows_empty_row = True
            return
        if _is_command(text):
            self._end_at_command()
        elif HEADING.fullmatch(text):
            self._start_section(InputLine(number, text), column)
        elif section and _belongs_to(section, text, column):
            section.rows.append(InputLine(number, " " * (column - section.margin) + text))
        elif RESOURCE.fullmatch(text):  # `pcs resource config` prints no heading, so one is supplied
            self.end_section()
            heading, first_row = InputLine(number, "Resources:"), InputLine(number, text)
            self._section = _OpenSection(heading, column, has_heading=False, rows=[first_row])
        elif not foreign.MESSAGE.match(text):  # a warning of pcs does not end a section
            self._read_other_text(InputLine(number, text))
        self._follows_empty_row = False

    def end_section(self) -> None:
        """Add the open section, if there is one, to the current listing."""
        section, listing = self._section, self.listings[-1]
        if section is None:
            return
        self._section = None
        listing.rows.update(line.number for line in (section.heading, *section.rows))
        heading = ListingEntry(section.heading)
        listing.stray_lines += _arrange(heading, wrapping.unwrapped(section.rows))
        listing.sections.append(heading)

    def _start_section(self, heading: InputLine, column: int) -> None:
        """Open the section of a heading. `Cluster Name` also starts another listing."""
        self.end_section()
        listing = self.listings[-1]
        follows_properties = bool(listing.sections) and listing.sections[-1].label == "Cluster Properties"
        if heading.text == "Node Attributes:" and not follows_properties:
            return  # `pcs status` has this heading too; in `pcs config`, it follows the properties
        if heading.text.startswith("Cluster Name"):
            self.listings.append(ConfigListing())
        self._section = _OpenSection(heading, column)

    def _end_at_command(self) -> None:
        """A command ends a whole listing. The parts that several commands print add up to one."""
        self.end_section()
        if self.listings[-1].is_whole:
            self.listings.append(ConfigListing())

    def _read_other_text(self, line: InputLine) -> None:
        """End the open section. The text is stray if it interrupts that, or looks like a part of it."""
        interrupts = self._section is not None and not self._follows_empty_row
        self.end_section()
        listing = self.listings[-1]
        is_stray = (interrupts or PART_OF_LISTING.search(line.text)) and not IGNORED.fullmatch(line.text)
        if is_stray and listing.sections:
            listing.stray_lines.append(line)


def _is_command(text: str) -> bool:
    """Whether a row has a prompt, or calls pcs or crm."""
    has_prompt = transcript.split_prompt(text, has_root_prompt=True).prompt
    return bool(has_prompt or transcript.BARE_CALL.match(text))


def _belongs_to(section: _OpenSection, text: str, column: int) -> bool:
    """Whether a row is indented below the section's heading or, without a heading, is its next resource."""
    is_next_resource = not section.has_heading and column == section.margin and RESOURCE.fullmatch(text)
    return column > section.margin or bool(is_next_resource)


def _arrange(heading: ListingEntry, rows: list[InputLine]) -> list[InputLine]:
    """Build the tree of entries below a heading: a row's parent is the last one with less indentation.

    Returns the rows that are left out because they are too deep or too long.
    """
    rejected = []
    ancestors = [(-1, heading)]  # each with its indentation
    for row in rows:
        indentation = transcript.indentation(row.text)
        while ancestors[-1][0] >= indentation:
            ancestors.pop()
        if len(ancestors) > MAX_DEPTH or len(row.text) > transcript.MAX_LINE:
            rejected.append(row)
            continue
        entry = ListingEntry(InputLine(row.number, row.text.lstrip()))
        _, parent = ancestors[-1]
        parent.children.append(entry)
        ancestors.append((indentation, entry))
    return rejected
