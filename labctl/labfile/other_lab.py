"""Chooses the name and family of a second lab, for features that the first lab lacks."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Iterator

from labctl.base.errors import UsageError
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text
from labctl.labfile.family import AUTO, auto_families, families, load_family, ranked_families

MAX_PREFIX = 19  # leaves room for "-nodes-16-99" in a lab name of 31 characters
# Not every distribution ships these; `capabilities` in family.yaml lists those of a family.
NEED_FAMILY = frozenset({"dlm", "drbd"})


def second_lab_name(lab: str, kind: str) -> str:
    """Return the name of a second lab of this kind, e.g. `vm` for the default lab, and `kim-vm` for lab kim.

    The prefix keeps students on one host from sharing a lab.
    """
    if lab == DEFAULT_LAB:
        return kind
    if len(lab) > MAX_PREFIX:
        # Shorten the name to fit the length limit; the hash keeps similar names distinct.
        lab = lab[: MAX_PREFIX - 6] + hashlib.sha256(lab.encode()).hexdigest()[:6]
    return f"{lab}-{kind}"


def no_cluster(lab: str, *, fix: str = "") -> UsageError:
    """Return the error for a request that needs Pacemaker in a lab without a cluster.

    fix: the advice to show; by default, to create a second lab that has a cluster.
    """
    second_lab = Text(
        "create a second lab that has one: {command}",
        command=f"labctl up --lab {second_lab_name(lab, 'cluster')}",
    )
    return UsageError(
        Text("This needs a Pacemaker cluster, but lab {lab} has none.", lab=lab),
        details=Text("Its lab file sets x-lab.cluster.enabled to false."),
        fix=fix or second_lab,
        code="lab.no_cluster",
    )


def missing_capabilities(family: str, needs: Iterable[str]) -> list[str]:
    """The needs that this family cannot meet in any mode."""
    wanted = NEED_FAMILY.intersection(needs)
    return sorted(wanted - load_family(family).capabilities) if wanted and family != AUTO else []


def family_with(needs: Iterable[str], first: str, *, is_auto: bool = False, for_vms: bool = True) -> str:
    """Choose the image family (distribution) for a second lab, preferring that of the user's first lab.

    Returns AUTO to let `up` test the families and fall back to another, and `first` if no family fits.
    needs: the features that the second lab must support, e.g. "drbd".
    first: the first lab's family, whose image works on this host.
    is_auto: labctl chose that family, not the user.
    for_vms: the second lab consists of VMs.
    """
    needs = tuple(needs)
    if first != AUTO and not missing_capabilities(first, needs):
        family = load_family(first)
        # Virtual machines need a kernel from the distribution's mirrors, which may be gone after end of life.
        is_buildable = not (for_vms and family.has_ended)
        # Keep the user's own choice, but labctl's only if its tests have run on that family (`proven`).
        if is_buildable and (family.proven or not is_auto):
            return first
        auto_meets_needs = not any(missing_capabilities(name, needs) for name in auto_families())
        if auto_meets_needs:
            return AUTO
    # Otherwise take the first family that meets the needs, preferring those that `auto` would try.
    return next(_capable_families(needs, auto_families()), first)


def proven_family(needs: Collection[str]) -> str:
    """A family on which the course has been tested, and which meets these needs; "" if there is none."""
    capable = _capable_families(needs, ranked_families())
    return next((name for name in capable if load_family(name).proven), "")


def _capable_families(needs: Collection[str], preferred: Iterable[str]) -> Iterator[str]:
    return (name for name in (*preferred, *families()) if not missing_capabilities(name, needs))
