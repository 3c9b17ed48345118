"""Removing a resource from the CIB without waiting for it to stop."""

from __future__ import annotations


def removal_command(*ids: str) -> list[str]:
    """The command that deletes these resources, their groups or clones, and the constraints that name them.

    Pacemaker then stops them. pcs has no option for this that all versions share: 0.12.2 deprecates
    `resource delete --force` in favour of `--no-stop`, which older versions lack (pcs, CHANGELOG.md).
    """
    named = " or ".join(f".='{name}'" for name in ids)
    sections = (f"constraints/*[.//@*[{named}]]", f"resources/*[.//@id[{named}]]")
    xpath = " | ".join(f"/cib/configuration/{section}" for section in sections)
    return ["cibadmin", "--delete-all", "--force", "--xpath", xpath]
