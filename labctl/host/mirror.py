"""The Debian mirror that the user has chosen for builds and nodes."""

from __future__ import annotations

import os
import re

from labctl.base.errors import UsageError
from labctl.base.text import Text

VARIABLE = "LABCTL_DEBIAN_MIRROR"
_URL = re.compile(r"https?://[^\s@\"#]+")  # without a login, which would stay in images


def mirror_sources(suite: str) -> list[str]:
    """Lines of sources.list(5); none if no mirror is set. Raises UsageError."""
    urls = os.environ.get(VARIABLE, "").split()
    if len(urls) > 2 or not all(map(_URL.fullmatch, urls)):
        raise UsageError(
            Text(
                "{variable} must be the URL of a mirror, optionally followed by that of its security updates."
                " Neither may contain a password.",
                variable=VARIABLE,
            ),
            fix=f"export {VARIABLE}=http://deb.debian.org/debian",
            code="env.invalid_value",
        )
    suites = (suite, f"{suite}-security")
    return [f"deb {url} {name} main" for url, name in zip(urls, suites, strict=False)]
