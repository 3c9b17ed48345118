"""The mirrors that the user has chosen for builds and nodes."""

from __future__ import annotations

import os
import re

from labctl.base.errors import UsageError
from labctl.base.text import Text

VARIABLE, EL_VARIABLE = "LABCTL_DEBIAN_MIRROR", "LABCTL_EL_MIRROR"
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


def enterprise_linux_mirror() -> str:
    """The URL of the directory above the releases; empty if none is set. Raises UsageError."""
    url = os.environ.get(EL_VARIABLE, "").strip()
    if url and not _URL.fullmatch(url):
        raise UsageError(
            Text("{variable} must be the URL of a mirror, without a password.", variable=EL_VARIABLE),
            fix=f"export {EL_VARIABLE}=https://mirror.stream.centos.org",
            code="env.invalid_value",
        )
    return url.rstrip("/")
