"""Collect what labctl says into its catalogue, and compile that: `./lab messages`.

New templates get an empty translation in labctl/locale/ko/LC_MESSAGES/labctl.po, for you to fill in; those
that are no longer in the source go. labctl reads the compiled catalogue next to it.
"""

from __future__ import annotations

import ast
import contextlib
import io
import sys
from collections.abc import Iterator
from datetime import UTC, datetime
from inspect import cleandoc
from pathlib import Path
from typing import Any

from babel.messages.catalog import Catalog
from babel.messages.mofile import write_mo
from babel.messages.pofile import read_po, write_po
from jinja2.ext import extract_from_ast

from labctl.base import html_page
from labctl.host import packages

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "labctl/locale/ko/LC_MESSAGES"
NO_DATE = datetime.fromtimestamp(0, UTC)  # else the compiled catalogue would differ with each call
SOURCE, COMPILED = FOLDER / "labctl.po", FOLDER / "labctl.mo"

HEADER = b"""\
# What labctl says, in Korean. `./lab messages` collects new templates here, and compiles this file.
msgid ""
msgstr ""
"Language: ko\\n"
"Content-Type: text/plain; charset=utf-8\\n"

"""


def said() -> Catalog:
    """Every template of a Text, and every help text, with the file that it is in."""
    found = Catalog(project="labctl", charset="utf-8")
    for path in sorted((ROOT / "labctl").rglob("*.py")):
        for template in templates(path.read_text(encoding="utf-8")):
            found.add(template, locations=[(str(path.relative_to(ROOT)), 0)])
    for path in sorted((ROOT / "labctl").rglob("*.j2")):
        for template in page_templates(path.read_text(encoding="utf-8")):
            found.add(template, locations=[(str(path.relative_to(ROOT)), 0)])
    for text in helps():
        found.add(text, locations=[("--help", 0)])
    for need in packages.table():
        found.add(need.purpose, locations=[("labctl/host/packages.txt", 0)])
    return found


def templates(source: str) -> Iterator[str]:
    """The first argument of each Text(…), where it is a literal."""
    for node in ast.walk(ast.parse(source)):
        if (
            isinstance(node, ast.Call)
            and isinstance(node.func, ast.Name)
            and node.func.id == "Text"
            and node.args
        ):
            with contextlib.suppress(ValueError):
                yield ast.literal_eval(node.args[0])


def page_templates(source: str) -> Iterator[str]:
    """The first argument of each Text(…) in a Jinja2 template. Raises ValueError if it is no literal."""
    for line, _, literals in extract_from_ast(
        html_page.environment().parse(source), ["Text"], babel_style=True
    ):
        template = literals[0] if isinstance(literals, tuple) else literals
        if template is None:
            raise ValueError(f"line {line}: the first argument of Text must be a literal")
        yield template


def helps() -> Iterator[str]:
    """The help of all commands and their parameters, as `--help` shows it."""
    import typer.main

    from labctl.cli.app import app

    waiting: list[Any] = [typer.main.get_command(app)]
    while waiting:
        command = waiting.pop()
        context = typer.Context(command)
        for shown in (command, *command.get_params(context)):
            if shown.help:
                yield cleandoc(shown.help)
            if isinstance(getattr(shown, "show_default", None), str):
                yield shown.show_default
        waiting += getattr(command, "commands", {}).values()


def catalogue() -> Catalog:
    """The translations of what labctl says, and of nothing else."""
    with SOURCE.open("rb") as file:
        known = read_po(file, locale="ko")
    known.update(said(), no_fuzzy_matching=True, update_creation_date=False)
    known.obsolete.clear()
    known.creation_date = known.revision_date = NO_DATE
    return known


def as_source(known: Catalog) -> bytes:
    written = io.BytesIO(HEADER)
    written.seek(0, io.SEEK_END)
    write_po(written, known, width=0, sort_output=True, include_lineno=False, omit_header=True)
    return written.getvalue()


def compiled(known: Catalog) -> bytes:
    written = io.BytesIO()
    write_mo(written, known)
    return written.getvalue()


def main() -> int:
    known = catalogue()
    SOURCE.write_bytes(as_source(known))
    COMPILED.write_bytes(compiled(known))
    missing = [message.id for message in known if message.id and not message.string]
    for template in missing:
        print(f"no Korean: {template}")
    print(f"{SOURCE.relative_to(ROOT)}: {len(known)} messages, {len(missing)} without Korean")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
