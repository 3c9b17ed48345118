"""Advice that discards the user's work. It comes last in a fix, and says what would be lost."""

from __future__ import annotations

from labctl.base.text import Text

RECREATING_DELETES = Text("Recreating the lab deletes its nodes' files, its shared disks and its snapshots.")


def or_recreate(first: Text, lab: str, options: str = "") -> Text:
    """A fix that ends with recreating the lab. first: the remedy that keeps it. options: of `up`."""
    return Text(
        "{first}; as a last resort, recreate the lab, which deletes its nodes' files, shared disks and"
        " snapshots: {command}",
        first=first,
        command=f"labctl down --lab {lab} && labctl up --lab {lab} {options}".rstrip(),
    )


def restore_or_recreate(lab: str) -> Text:
    """The fix for a damaged file of a lab."""
    restore = Text(
        "restore a snapshot, which discards the changes made since: labctl snapshot restore NAME --lab {lab}",
        lab=lab,
    )
    return or_recreate(restore, lab)
