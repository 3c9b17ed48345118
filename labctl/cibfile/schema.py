"""Validates and upgrades a CIB with the schemas and tools of the Pacemaker that is to run it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Protocol
from xml.etree import ElementTree as ET

from labctl.errors import BadFile
from labctl.run import Result
from labctl.text import Text

SCHEMAS = "/usr/share/pacemaker"
SECONDS = 300.0
SHOWN_ERRORS = 5
UPGRADE = (
    'file=$(mktemp) && cat >"$file" && CIB_file=$file cibadmin --upgrade --force >&2 && cat "$file";'
    ' code=$?; rm -f "$file"; exit $code'
)


class Runner(Protocol):
    """A node, or a sandbox of a node image."""

    def run(
        self, argv: Sequence[str], *, timeout: float, check: bool = True, stdin: str | None = None
    ) -> Result: ...


def version(schema: str) -> tuple[int, ...]:
    """(3, 9) for pacemaker-3.9; empty for any other name."""
    found = re.fullmatch(r"pacemaker-([0-9]{1,4})\.([0-9]{1,4})", schema)
    return (int(found[1]), int(found[2])) if found else ()


def document(configuration: ET.Element, schema: str) -> ET.Element:
    """A CIB with this configuration and an empty status."""
    cib = ET.Element("cib", {"validate-with": schema, "admin_epoch": "0", "epoch": "1", "num_updates": "0"})
    cib.extend([configuration, ET.Element("status")])
    return cib


def accepted(runner: Runner, configuration: ET.Element, declared: str, name: str) -> str:
    """The schema that the configuration follows: the declared one, else the newest of a major version.

    A CIB of a newer Pacemaker passes as long as it uses no newer syntax. name: of the file, for the error.
    Raises BadFile.
    """
    listing = runner.run(["ls", SCHEMAS], timeout=SECONDS).stdout.split()
    known = sorted(filter(version, (file.removesuffix(".rng") for file in listing)), key=version)
    newest = {version(schema)[0]: schema for schema in known}
    candidates = dict.fromkeys([*([declared] if declared in known else []), *reversed(newest.values())])
    ET.indent(configuration, level=1)
    errors = ""
    for schema in candidates:
        text = ET.tostring(document(configuration, schema), encoding="unicode")
        argv = ["xmllint", "--noout", "--nonet", "--relaxng", f"{SCHEMAS}/{schema}.rng", "-"]
        result = runner.run(argv, stdin=text, timeout=SECONDS, check=False)
        if result.ok:
            return schema
        errors = errors or _explained(result.stderr, text)
    if version(declared) > version(known[-1]):
        raise BadFile(
            Text(
                "{path} needs the schema {schema}, but this Pacemaker supports only up to {newest}.",
                path=name,
                schema=declared,
                newest=known[-1],
            ),
            details=errors,
            fix=Text("Use a family with a newer Pacemaker, e.g. --family debian13."),
            code="cib.newer_schema",
        )
    raise BadFile(
        Text("{path} does not follow the schema {schema}.", path=name, schema=next(iter(candidates))),
        details=errors,
        fix=Text("Correct these elements."),
        code="cib.invalid",
    )


def _explained(stderr: str, text: str) -> str:
    """xmllint's errors with the id of each element in place of its line, which is not the file's."""
    lines = text.split("\n")
    errors = []
    for number, message in re.findall(r"^-:([0-9]+): (.*)$", stderr, re.MULTILINE):
        named = re.search(r' id="[^"]*"', "".join(lines[int(number) - 1 : int(number)]))
        errors.append(message.replace(": Relax-NG validity error ", named[0] if named else "", 1))
    return "\n".join(list(dict.fromkeys(errors))[:SHOWN_ERRORS]) or stderr.strip()[:500]


def upgraded(runner: Runner, configuration: ET.Element, schema: str, name: str) -> tuple[ET.Element, str]:
    """The configuration in the runner's newest schema, and that schema's name. Raises BadFile."""
    text = ET.tostring(document(configuration, schema), encoding="unicode")
    result = runner.run(["sh", "-c", UPGRADE], stdin=text, timeout=SECONDS, check=False)
    if not result.ok:
        raise BadFile(
            Text("Pacemaker cannot upgrade {path} from the schema {schema}.", path=name, schema=schema),
            details=result.stderr.strip()[-2000:],
            fix=Text("Correct these elements."),
            code="cib.upgrade_failed",
        )
    cib = ET.fromstring(result.stdout)  # noqa: S314 (Pacemaker's output)
    return next(cib.iter("configuration")), cib.get("validate-with", schema)
