"""Recognises a registry's answer in podman's error message, since podman exits with 125 for any failure.

containers/image prints the error codes of the OCI distribution specification in lower case, and for other
answers the HTTP status or the registry's own text (docker/errors.go, docker/distribution_error.go).
"""

from __future__ import annotations

import re

# "was deleted or has expired" is Quay's text for an expired tag.
MISSING = re.compile(
    r"manifest unknown|name unknown|repository not found|was deleted or has expired"
    r"|reading manifest .*(not found|status(code)?:? 404\b)",
    re.IGNORECASE,
)
REFUSED = re.compile(
    r"unauthorized|authentication required|: denied|is denied|invalid username"
    r"|\b403 \(?forbidden|(status ?(code)?|http|registry):? 40[13]\b",
    re.IGNORECASE,
)


def error_line(output: str) -> str:
    """podman's last "Error:" line, or else its last line."""
    errors = [line for line in output.splitlines() if line.startswith("Error:")]
    return errors[-1] if errors else output.strip().rpartition("\n")[2]
