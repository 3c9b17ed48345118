"""The domains in which the host looks up short names."""

from __future__ import annotations

import re
from pathlib import Path

from labctl.base import files

# Any network's DHCP server can supply them, and they go into a shell script.
_DOMAIN = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*")


def search_domains(resolv_conf: Path = Path("/etc/resolv.conf")) -> list[str]:
    """resolv.conf(5): the last line with `search` or `domain` counts."""
    domains: list[str] = []
    for line in files.read(resolv_conf).splitlines():
        keyword, *values = re.split(r"[ \t]+", re.sub(r"[ \t][#;].*", "", line))
        if keyword in ("search", "domain"):
            domains = values
    return [domain for domain in domains if _DOMAIN.fullmatch(domain)]
