"""Every labctl command that the product prints is accepted by its own parser, in both languages."""

from __future__ import annotations

import ast
import functools
import itertools
import re
import shlex
from pathlib import Path

import pytest
import typer.main
from babel.messages.pofile import read_po
from typer.exceptions import TyperException

from labctl.base.errors import LabError
from labctl.base.paths import for_lab
from labctl.cli.app import app
from labctl.course import catalog, guide
from labctl.course.environment import with_lab

LABCTL = Path(__file__).parents[3] / "labctl"
PARSER = typer.main.get_command(app)
QUOTED = re.compile(r"`((?:labctl|\./lab) [^`]*)`")
INDENTED = re.compile(r"^ {4}((?:labctl|\./lab) .*?)(?: {2,}.*)?$", re.MULTILINE)
VALUE = "\0"  # a part that is known only at run time
PLACEHOLDER = re.compile(r"\{[^{}]*\}|\b[A-Z][A-Z_]+\b…?|…|\b(?:이름|노드)\b")
CLASS_FLAG = re.compile(r"\bclass_flag\(")
LAB_FLAG = re.compile(r"flag\b|\bflag\(")
# Titles of locks, spinners and JUnit suites, and a sentence.
NOT_COMMANDS = {
    "labctl agent test --lab x",
    f"labctl snapshot delete --lab {VALUE}",
    f"labctl course {VALUE}",
    f"labctl carries no file {VALUE}",
}
LAUNCHER_ONLY = {"test", "messages"}


def parse(words):
    """Parse as the command line does, without running the command. Raises what the parser raises."""
    command, name, context = PARSER, "labctl", None
    while True:
        context = command.make_context(name, list(words), parent=context)
        if not hasattr(command, "commands"):
            return
        name, command, words = command.resolve_command(context, [*context._protected_args, *context.args])


def named(words):
    """The command that these words name, if they are nothing else, as in "see `labctl snapshot`"."""
    command = PARSER
    for word in words:
        command = getattr(command, "commands", {}).get(word)
    return command


def samples(words):
    """Values for an unknown part: none, a word, a number, a subcommand, or a choice of the command."""
    known = list(itertools.takewhile(lambda word: VALUE not in word and word[0] != "-", words))
    command = next(filter(None, (named(known[:count]) for count in range(len(known), -1, -1))))
    shown = [parameter.display_type(typer.Context(command)).strip("<>") for parameter in command.params]
    choices = [choices.partition("|")[0] for choices in shown if "|" in choices]
    return ["x", "1", "", "debian", *choices, *getattr(command, "commands", ())]


@functools.cache
def refusal(call):
    """Why the parser refuses a call, whatever its unknown parts are; "" if it accepts it."""
    words = shlex.split(call.replace(VALUE, "\1"))[1:]
    words = [word.replace("\1", VALUE) for word in words]
    if not words or words[0] in LAUNCHER_ONLY or words == ["--version"]:
        return ""
    if named([word for word in words if word != "--help"]) or (words[-1] == "--help" and VALUE in words[0]):
        return ""
    reason = ""
    template = "\2".join(words).replace("{", "{{").replace("}", "}}").replace(VALUE, "{}")
    for values in itertools.islice(itertools.product(samples(words), repeat=call.count(VALUE)), 400):
        try:
            parse(filter(None, template.format(*values).split("\2")))
        except (TyperException, LabError) as error:
            reason = reason or str(error)
        else:
            return ""
    return reason


def calls(line):
    """The labctl calls of a shell line, with placeholders such as {node} and NAME as unknown parts."""
    lexer = shlex.shlex(" ".join(line.split()), posix=True, punctuation_chars=True)
    lexer.whitespace_split, lexer.commenters = True, ""
    for is_operator, group in itertools.groupby(lexer, lambda word: not word.strip("&|;<>()")):
        words = [PLACEHOLDER.sub(VALUE, word) for word in group]
        if not is_operator and words[0] in ("labctl", "./lab"):
            yield shlex.join(words)


def refused(lines):
    """lines: (where, shell line)."""
    lines = list(lines)
    assert len(lines) > 20, "the search finds nothing"
    return [
        f"{where}: {call.replace(VALUE, '…')}: {refusal(call)}"
        for where, line in lines
        for call in calls(line)
        if refusal(call)
    ]


def literal(node):
    if isinstance(node, ast.FormattedValue):
        if CLASS_FLAG.search(source := ast.unparse(node.value)):
            return " --class x"
        return " --lab x" if LAB_FLAG.search(source) else VALUE
    return "".join(map(literal, node.values)) if isinstance(node, ast.JoinedStr) else node.value


def is_text(node):
    return isinstance(node, ast.Call) and getattr(node.func, "id", "") == "Text"


def in_source():
    """Strings that are a command: fixes, hints, examples, and the values of messages."""
    for path in sorted(LABCTL.rglob("*.py")):
        source = path.read_text(encoding="utf-8")
        if not re.search("[\"'`]labctl ", source):
            continue
        nodes = list(ast.walk(ast.parse(source)))
        parts = [part for node in nodes if isinstance(node, ast.JoinedStr) for part in node.values]
        docstrings = [node.value for node in nodes if isinstance(node, ast.Expr)]
        sentences = [node.args[0] for node in nodes if is_text(node)]
        skipped = set(map(id, [*parts, *docstrings, *sentences]))
        for node in nodes:
            is_string = isinstance(node, ast.JoinedStr) or isinstance(getattr(node, "value", None), str)
            if is_string and id(node) not in skipped:
                text, where = literal(node), f"{path.relative_to(LABCTL)}:{node.lineno}"
                whole = text.splitlines() if text.startswith("labctl ") else []
                quoted = [] if "[^`]" in text else QUOTED.findall(text)  # a regular expression
                yield from ((where, line) for line in [*whole, *quoted] if line not in NOT_COMMANDS)


def in_messages():
    """Messages and help texts. The catalogue holds them all (test_messages.py)."""
    with (LABCTL / "locale/ko/LC_MESSAGES/labctl.po").open("rb") as file:
        for message in read_po(file):
            for text in (message.id, message.string):
                text = re.sub(r"\{\w*flag\}", " --lab x", text)  # noqa: PLW2901
                ending = re.findall(r": (labctl [^`]*)$", text)
                yield from ((message.id, line) for line in [*QUOTED.findall(text), *ending])


def strings(value, key=""):
    if isinstance(value, str):
        yield key, value
    elif isinstance(value, dict | list):
        for name, item in value.items() if isinstance(value, dict) else ((key, item) for item in value):
            yield from strings(item, name)


def in_exercises():
    """As written, and as printed in a lab with a name."""
    for exercise in catalog.load().exercises:
        for key, text in strings(exercise.model_dump(mode="json")):
            lines = [*QUOTED.findall(text), *QUOTED.findall(with_lab(text, "x"))]
            if key in ("look", "links", "run") and text.startswith("labctl "):
                lines += [text, for_lab("x", text)]
            yield from ((exercise.id, line) for line in lines)


def in_guide():
    for day, language in itertools.product([*guide.days(), guide.ERRATA], ["en", "ko"]):
        page = guide.page(day, language)
        yield from ((f"{day}.{language}", line) for line in [*QUOTED.findall(page), *INDENTED.findall(page)])


@pytest.mark.parametrize("source", [in_source, in_messages, in_exercises, in_guide])
def test_the_parser_accepts_every_printed_command(source):
    wrong = refused(source())
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize(
    "line",
    [
        "labctl staus",
        "labctl snapshot --lab x",
        "labctl up && labctl check day1",
        "labctl power sideways {node}",
        "labctl doctor --lab x",
        "labctl exercise {id} --rest",
        "labctl snapshot restore --lab x",
    ],
)
def test_a_wrong_command_is_seen(line):
    assert any(map(refusal, calls(line)))
