"""The rules that lead nodes out, as nft takes them."""

from __future__ import annotations

import pytest

from labctl.base.run import run
from labctl.bubble.network import ruleset
from tests.rig.markers import needs_root


def test_a_lab_without_a_way_out_has_no_rules() -> None:
    assert ruleset([]) == ""


@needs_root
@pytest.mark.needs("up")
def test_nft_takes_the_rules() -> None:
    rules = ruleset(["192.168.122.1/24", "10.1.0.1/16"])
    show = 'printf %s "$0" | nft -f - && nft list ruleset'
    listed = run(["unshare", "--net", "--", "sh", "-c", show, rules], timeout=20).stdout
    for subnet in ("192.168.122.0/24", "10.1.0.0/16"):
        assert f"ip saddr {subnet} ip daddr != {{ {subnet}, 224.0.0.0/4 }} masquerade" in " ".join(
            listed.split()
        )
