"""The tutorials and guides show what their commands print, and the errors that they quote exist."""

import re

import pytest
from babel.messages.pofile import read_po

from ci.generate import messages
from tests.rig.docs import DOCS, Text, page, shows

ROOT = DOCS.parent
GUIDES = [
    str(path.relative_to(DOCS))
    for directory in ("tutorials", "how-to")
    for path in sorted((DOCS / directory).glob("*.md"))
    if not path.name.endswith(".ko.md")
]
TROUBLESHOOTING = "how-to/troubleshooting.md"  # quotes errors instead of commands
QUOTED_ERRORS = "".join(page(TROUBLESHOOTING).blocks("text")).splitlines()


@pytest.mark.parametrize("name", [name for name in GUIDES if name != TROUBLESHOOTING])
def test_a_guide_shows_output(name):
    assert any(command.output for command in page(name).commands())


def test_a_command_has_the_output_below_it():
    text = Text("    first  # a comment\n\n```console\n$ second\n$ third\n    a\n\nb\n```\nProse.\n")
    commands = [(command, command.output) for command in text.commands()]
    assert commands == [("first", ""), ("second", ""), ("third", "    a\n\nb\n")]


@pytest.mark.parametrize(
    ("documented", "printed", "matches"),
    [
        ("up in 20.9 s on node1\n", "up in 7 s on node3\n", True),
        ("…\n[  9.1 s] step 1\n…\n", "[ 112.4 s] step 1\n", True),
        ("a long\n  line\n───\n", "a long line\n──────\n", True),
        ("fix: ./lab up\n", "fix: labctl up --lab t-shop\n", True),
        ("Done.\n…\nlast\n", "Done.\nmore\nlast\n", True),
        ("✔ passed\n", "✘ passed\n", False),
        ("first\n", "first\nsecond\n", False),
        ("first\n…\nsecond\n", "second\nfirst\n", False),
    ],
)
def test_only_figures_layout_and_omissions_may_differ(documented, printed, matches):
    assert shows(documented, printed) == matches


@pytest.fixture(scope="module")
def message_patterns():
    """The catalogue's messages with any values, except those that consist of little else."""
    with messages.SOURCE.open("rb") as file:
        wordings = [re.split(r"{[^{}]*}", message.id) for message in read_po(file)]
    return [".+".join(map(re.escape, parts)) for parts in wordings if len("".join(parts)) > 12]


@pytest.fixture(scope="module")
def source():
    return "".join(path.read_text(encoding="utf-8") for path in ROOT.glob("labctl/**/*.py"))


@pytest.mark.parametrize("quote", QUOTED_ERRORS)
def test_troubleshooting_quotes_an_error_of_the_program(quote, message_patterns, source):
    message, code = re.fullmatch(r"(?:error: )?(.*?)(?: \[([\w.]+)\])?", quote).groups()
    assert any(re.fullmatch(pattern, message) for pattern in message_patterns)
    assert code is None or f'"{code}"' in source
