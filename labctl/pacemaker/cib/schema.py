"""Validates and upgrades a CIB with the schemas and tools of the Pacemaker that is to run it."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Sequence
from typing import Protocol
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile
from labctl.base.run import RunResult
from labctl.base.text import Joined, Text
from labctl.pacemaker.cib.elements import parse_xml

IN_SCHEMAS = 'cd "${PCMK_schema_directory:-/usr/share/pacemaker}"'
SECONDS = 300.0
SHOWN_ERRORS = 5
# Follows a Pacemaker tool in a shell script, and ends the script if the failure says nothing about the input:
# no memory or space (CRM_EX_OSERR, CANTCREAT and IOERR in crm/common/results.h), no such program, a signal.
EXIT_IF_BROKEN = "code=$?; case $code in 7[134] | 12[6-9] | 1[3-5]?) exit $code ;; esac"
# Prints nothing if Pacemaker refuses the CIB.
UPGRADE = f"""
file=$(mktemp) && trap 'rm -f "$file"' EXIT && cat >"$file" || exit
CIB_file=$file cibadmin --upgrade --force >&2; {EXIT_IF_BROKEN}
[ $code != 0 ] || cat "$file"
"""
# Prints the errors as JSON, or null for a valid CIB. Every node image has lxml, but not xmllint.
VALIDATE = """
import json, sys
try:
    from lxml import etree
except ImportError:
    sys.exit(127)
schema, cib = etree.RelaxNG(file=sys.argv[1]), etree.parse(sys.stdin.buffer)
def describe(error):
    names = [f'element {e.tag} id="{e.get("id")}"' if e.get("id") else f"element {e.tag}"
             for e in cib.xpath(error.path or "/*[0]") if etree.iselement(e)]
    return ": ".join([*names, error.message])
print(json.dumps(None if schema.validate(cib) else [describe(e) for e in list(schema.error_log)[:100]]))
"""
NOT_INSTALLED = 127
# For a host without lxml. Prints nothing if the CIB is valid; only crm_verify names the elements.
VALIDATE_BY_PACEMAKER = f"""
file=$(mktemp) && trap 'rm -f "$file"' EXIT && cat >"$file" || exit
CIB_file=$file cibadmin --query >/dev/null; {EXIT_IF_BROKEN}
[ $code = 0 ] || {{ crm_verify --xml-file "$file" -V 2>&1; echo "cibadmin: exit code $code"; }}
"""
# Elements whose id refers to another element, or is no XML ID (xml/*.rng).
NOT_IDENTIFIED = frozenset({"node", "resource_ref", "obj_ref", "role", "acl_target", "acl_group"})


class CommandRunner(Protocol):
    """A node, or a sandbox of a node image."""

    def run(
        self, argv: Sequence[str], *, timeout: float, check: bool = True, stdin: str | None = None
    ) -> RunResult: ...


def version(schema: str) -> tuple[int, ...]:
    """(3, 9) for pacemaker-3.9; empty for any other name."""
    match = re.fullmatch(r"pacemaker-([0-9]{1,4})\.([0-9]{1,4})", schema)
    return (int(match[1]), int(match[2])) if match else ()


def document(configuration: ET.Element, schema: str) -> ET.Element:
    """A CIB with this configuration and an empty status."""
    cib = ET.Element("cib", {"validate-with": schema, "admin_epoch": "0", "epoch": "1", "num_updates": "0"})
    cib.extend([configuration, ET.Element("status")])
    return cib


def accepted(runner: CommandRunner, configuration: ET.Element, declared: str, name: str) -> str:
    """The schema that the configuration follows: the declared one, else the newest of a major version.

    A CIB of a newer Pacemaker passes as long as it uses no newer syntax. name: of the file, for the error.
    Raises BadFile for the configuration, and the runner's error if the validation cannot run.
    """
    listing = runner.run(["sh", "-c", f"{IN_SCHEMAS} && ls pacemaker-*.rng"], timeout=SECONDS).stdout.split()
    known = sorted(filter(version, (file.removesuffix(".rng") for file in listing)), key=version)
    newest = {version(schema)[0]: schema for schema in known}
    candidates = dict.fromkeys([*([declared] if declared in known else []), *reversed(newest.values())])
    ET.indent(configuration, level=1)
    details = ""
    for schema in candidates:
        errors = _errors(runner, configuration, schema)
        if errors is None:
            return schema
        details = details or "\n".join(list(dict.fromkeys(errors))[:SHOWN_ERRORS])
    if repeated := _repeated_ids(configuration):  # invalid in every schema, including newer ones
        raise BadFile(
            Text("{path} uses the id {id!r} more than once.", path=name, id=repeated[0]),
            details=details,
            fix=Text("Correct these elements."),
            code="cib.invalid",
        )
    if version(declared) > version(known[-1]):
        raise BadFile(
            Text(
                "{path} needs the schema {schema}, but this Pacemaker supports only up to {newest}.",
                path=name,
                schema=declared,
                newest=known[-1],
            ),
            details=details,
            fix=Text("Use a family with a newer Pacemaker, e.g. --family debian13."),
            code="cib.newer_schema",
        )
    raise BadFile(
        Text("{path} does not follow the schema {schema}.", path=name, schema=next(iter(candidates))),
        details=Joined("\n", [*_operations_without_interval(configuration), details]),
        fix=Text("Correct these elements."),
        code="cib.invalid",
    )


def _operations_without_interval(configuration: ET.Element) -> list[str]:
    """Describe the operations that lack this required attribute, which libxml2's errors do not name.

    crmsh stores a misspelt attribute of an operation among its instance attributes, so those are listed too.
    """
    descriptions: list[str] = []
    for operation in configuration.iter("op"):
        if "interval" not in operation.attrib:
            names = [*operation.attrib, *(pair.get("name", "") for pair in operation.iter("nvpair"))]
            text = Text("The operation {id} has no interval, but only: {names}")
            descriptions.append(text.with_values(id=operation.get("id", ""), names=", ".join(names)))
    return descriptions[:SHOWN_ERRORS]


def _errors(runner: CommandRunner, configuration: ET.Element, schema: str) -> list[str] | None:
    text = ET.tostring(document(configuration, schema), encoding="unicode")
    argv = ["sh", "-c", f'{IN_SCHEMAS} && exec python3 -I -c "$@"', "sh", VALIDATE, f"{schema}.rng"]
    result = runner.run(argv, stdin=text, timeout=SECONDS, check=False)
    if result.rc == NOT_INSTALLED:
        output = runner.run(["sh", "-c", VALIDATE_BY_PACEMAKER], stdin=text, timeout=SECONDS).stdout
        return output.splitlines() or None
    errors: list[str] | None = json.loads(result.required().stdout)
    return errors


def _repeated_ids(configuration: ET.Element) -> list[str]:
    ids = Counter(element.get("id") for element in configuration.iter() if element.tag not in NOT_IDENTIFIED)
    return [name for name, count in ids.items() if name and count > 1]


def upgraded(
    runner: CommandRunner, configuration: ET.Element, schema: str, name: str
) -> tuple[ET.Element, str]:
    """The configuration in the runner's newest schema, and that schema's name. Raises BadFile."""
    text = ET.tostring(document(configuration, schema), encoding="unicode")
    result = runner.run(["sh", "-c", UPGRADE], stdin=text, timeout=SECONDS)
    if not result.stdout:
        raise BadFile(
            Text("Pacemaker cannot upgrade {path} from the schema {schema}.", path=name, schema=schema),
            details=result.stderr.strip()[-2000:],
            fix=Text("Correct these elements."),
            code="cib.upgrade_failed",
        )
    cib = parse_xml(result.stdout)
    return next(cib.iter("configuration")), cib.get("validate-with", schema)
