"""Temporary udev rules that keep the host's services away from the nodes' disks (udev(7))."""

from __future__ import annotations

from pathlib import Path

from labctl.base.run import succeeds

RULES = Path("/run/udev/rules.d")


def add_rule(name: str, text: str, rules: Path = RULES) -> None:
    """Install a rules file until remove_rule() or the next boot. Does nothing on a host without udev."""
    if not rules.parent.is_dir():
        return
    rules.mkdir(exist_ok=True)
    (rules / name).write_text(text)
    # udevd notices a new file by itself, but up to three seconds late.
    if (rules.parent / "control").exists():
        succeeds(["udevadm", "control", "--reload"], timeout=30)


def remove_rule(name: str, rules: Path = RULES) -> None:
    """Remove the file, if it exists. The directory stays: another lab may be about to write to it."""
    if (rules / name).exists():
        (rules / name).unlink(missing_ok=True)
