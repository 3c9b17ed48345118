"""Removes passwords. A CIB does not mark them, so they are recognised by their names."""

from __future__ import annotations

import re
from collections.abc import Callable
from xml.etree import ElementTree as ET

from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import xml_or_none

REMOVED = "REMOVED"
MIN_MASKED_LENGTH = 4
_WORDS = (
    r"passw|passphrase|passcode|(?<!by)(?<!com)pass(?![a-z])|pwd|(?<![a-z])pw(?![a-z])|secret|token|credential"
    r"|community|(?:api|access|priv|private|auth|account|shared|license)[_-]?key|(?<![a-z])key$"
)
# Every match of the patterns contains one of these strings, which are much faster to search for.
_STEMS = ("pass", "pw", "secret", "token", "credential", "community", "key", "://", "-u")
SECRET_NAME = re.compile(_WORDS, re.IGNORECASE)
CIBSECRET = "lrm://"  # stands for a value in a file on the node (cibsecret(8))
# Each pattern's first group precedes a password: in a URL, as NAME=VALUE, after an option, after curl's -u.
_VALUE = r"""(?:"[^"]*"|'[^']*'|[^\s,;&]+)"""
# As in "/etc/corosync/authkey: Permission denied" (strerror(3)).
_FILE_ERROR = "No such file or directory|Permission denied|Is a directory"
EMBEDDED = tuple(
    re.compile(pattern, re.IGNORECASE)
    for pattern in (
        r"(://[^\s/:@]{0,200}:)[^\s/]{1,200}(?=@)",
        rf"((?:{_WORDS})\w{{0,30}}[\"']?\s{{0,3}}[=:]\s{{0,3}})(?!{_FILE_ERROR}){_VALUE}",
        rf"((?<!\S)--?[\w-]{{0,30}}(?:{_WORDS})\w{{0,30}} +)(?!-){_VALUE}",
        r"((?<!\S)(?:-u|--user) ?[^\s:]{1,200}:)\S+",
    )
)
MYSQL_OPTION = re.compile(r"((?<!\S)-u ?\S{1,200} +-p)\S+")


def remove(configuration: CibConfiguration, report: TwinReport) -> None:
    """Remove the CIB's attributes that hold a password, and mask passwords inside of other text."""
    tested_by_rules = {expression.get("attribute") for expression in configuration.element.iter("expression")}
    unwanted = set()
    for element in configuration.element.iter():
        element_name = element.get("uname") or element.get("id") or element.tag
        description = element.get("description", "")
        cleaned = without_passwords(description)
        if cleaned != description:
            element.set("description", cleaned)
            report.add("password", f"{element_name}: description", "", REMOVED)
        for pair in element.iterfind("*/nvpair"):
            resolved_pair = configuration.resolved(pair)  # follows an id-ref
            name = pair.get("name") or resolved_pair.get("name", "")
            value = resolved_pair.get("value", "")
            # Keep the node attributes that decide placement. Their names may look like a secret only because
            # they contain a resource id, as in the promotion score master-token-db.
            decides_placement = element.tag == "node" and (
                name in tested_by_rules or name.startswith("master-")
            )
            # CIBSECRET is cibsecret(8)'s placeholder for a value in a file on the production node.
            if value == CIBSECRET or (SECRET_NAME.search(name) and not decides_placement):
                unwanted |= {pair, resolved_pair}
                report.add("password", f"{element_name}: {name}")
            elif not decides_placement and (cleaned := without_passwords(value)) != value:  # e.g. in a URL
                resolved_pair.set("value", cleaned)
                report.add("password", f"{element_name}: {name}", "", REMOVED)
    configuration.remove(unwanted)


def masker(configuration: CibConfiguration) -> Callable[[str], str]:
    """Return a function that masks passwords in any text, such as a log line.

    It masks the values of this CIB's password parameters, and anything that looks like a password.
    """
    secrets = set()
    for pair in configuration.element.iter("nvpair"):
        value = pair.get("value", "")
        is_distinctive = len(value) >= MIN_MASKED_LENGTH and value not in ("true", "false")
        if is_distinctive and SECRET_NAME.search(pair.get("name", "")):
            secrets.add(value)
    # Match only whole words, or directly after -p, because a weak password may be part of a name.
    patterns = [
        rf"(?:(?<![\w-])|(?<=-[pP])){re.escape(secret)}(?![\w-])"
        for secret in sorted(secrets, key=len, reverse=True)
    ]
    known = re.compile("|".join(patterns) or "$^")  # "$^" matches no text
    return lambda text: text and without_passwords(known.sub(REMOVED, text))


def mask_parameters(cib: str) -> str:
    """Mask the passwords of a CIB's resources and alerts. Raises ValueError if it is not XML."""
    root = xml_or_none(cib)
    if root is None:
        raise ValueError("not XML")
    for section in ("resources", "alerts"):
        for pair in root.iterfind(f"configuration/{section}//nvpair[@value]"):
            is_secret = SECRET_NAME.search(pair.get("name", ""))
            pair.set("value", REMOVED if is_secret else without_passwords(pair.get("value", "")))
    return ET.tostring(root, encoding="unicode")


def without_passwords(text: str) -> str:
    """Replace the passwords in a text with REMOVED: those in URLs, in NAME=VALUE and in command options."""
    lower = text.casefold()
    if not any(stem in lower for stem in _STEMS):  # a fast test: every match contains one of these strings
        return text
    for pattern in (*EMBEDDED, MYSQL_OPTION):
        text = pattern.sub(rf"\g<1>{REMOVED}", text)  # group 1 is the text before the password
    return text
