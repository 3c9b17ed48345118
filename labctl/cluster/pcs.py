"""What pcs needs of pcsd (pcs(8))."""

from __future__ import annotations

import re
from typing import Final

PCSD_PORT: Final = 2224  # in a node
# What asks pcsd, here or on other nodes. Its file of tokens is there without it.
PCSD: Final = re.compile(
    r"\bpcsd\b(?!/known-hosts)|:2224\b|\bpcs (?:-\S+ )*(?:host|cluster|client|quorum|dr|booth|stonith sbd)\b"
)


def asks_pcsd(command: str) -> bool:
    """Whether a shell command asks pcsd: it fails while pcsd, which starts last, is not there."""
    return bool(PCSD.search(command))
