"""The settings of a BMC; separate from the server, which is slow to import."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(frozen=True)
class BmcSpec:
    """One BMC: its node, its UDP address and its credentials."""

    node: str
    address: str
    port: int
    user: str
    password: str = field(repr=False)
