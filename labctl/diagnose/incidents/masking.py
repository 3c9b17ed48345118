"""Removes passwords from log lines, and from the messages that quote them."""

from __future__ import annotations

import re
from functools import lru_cache

from labctl.base.text import Joined, Text
from labctl.labfile.twin.passwords import REMOVED, masker
from labctl.pacemaker.cib.configuration import CibConfiguration

_VALUE = r"""(?:"[^"]*"?|'[^']*'?|\S+)"""  # a long line is cut, also inside quotes
_NAME = r"(?:passw|passphrase|secret|token|api.?key)\w{0,30}"
# Forms that logs have besides those of a CIB's values. Each first group precedes a password.
IN_LOGS = tuple(
    re.compile(pattern)
    for pattern in (
        rf"(\bipmitool\b.{{0,300}}? -P ?){_VALUE}",
        rf"(\b(?:fence_\w+|sshpass|hdbsql|mysql\w*|mariadb[\w-]*)(?: .{{0,300}}?)? -p ?){_VALUE}",
        rf"(\bredis-cli\b.{{0,300}}? -a ){_VALUE}",
        r"(\b(?:sqlplus|rman)\b.{0,100}? \w+/)[^\s@]+",
        rf"(?i)(\bidentified by ){_VALUE}",
        rf"(?i)({_NAME} )(?=[\"']){_VALUE}",
        rf"(?i)({_NAME}[\"'\]]{{1,2}}:? +@?value=){_VALUE}",
        r"(?i)(\bauthorization[\"']?: [\"']?\w+ |\bbearer |[?&](?:sig|[\w-]*signature)=)[^\s\"'&]+",
    )
)
UNCLOSED = re.compile(rf"""(?i)({_NAME}["']?\s?[=:]\s?)(?:"[^"]*|'[^']*)$""")


class PasswordMask:
    """Removes the passwords of a CIB, and anything that looks like one, from texts."""

    def __init__(self, configuration: CibConfiguration) -> None:
        self._without_configured = masker(configuration)
        self._masked = lru_cache(maxsize=4096)(self._without_passwords)

    def __call__(self, text: str) -> str:
        """Remove the passwords from a text.

        A Text keeps its template, and only its values are masked, so that it can still be translated.
        """
        if isinstance(text, Joined):
            return Joined(text.between, [self(part) for part in text.parts], text.end)
        if type(text) is Text:  # its other subclasses have no template, and are masked like plain strings
            masked_values = {
                name: self(value) for name, value in text.values.items() if isinstance(value, str)
            }
            is_unchanged = all(value is text.values[name] for name, value in masked_values.items())
            return text if is_unchanged else text.with_values(**masked_values)
        masked = self._masked(text)
        return text if masked == text else masked  # an unchanged text keeps its type

    def _without_passwords(self, text: str) -> str:
        """Replace each password in a plain string by REMOVED."""
        replacement = rf"\g<1>{REMOVED}"  # each pattern's first group is the text before the password
        masked = UNCLOSED.sub(replacement, text)  # password="..., in a line that was cut inside the quotes
        masked = self._without_configured(masked)  # the CIB's own passwords, and forms such as NAME=VALUE
        for pattern in IN_LOGS:  # the forms that only logs have, such as `ipmitool -P VALUE`
            masked = pattern.sub(replacement, masked)
        return masked
