"""Values for ssh_config(5) and `ssh -o`."""

from __future__ import annotations

from pathlib import Path


def ssh_path(path: Path | str, *, tokens: str = "") -> str:
    """Escape a path, which ssh would split at spaces, and in which it would expand tokens such as %h.

    tokens: appended to the path, for ssh to expand.
    """
    escaped = str(path).replace("%", "%%") + tokens
    return f'"{escaped}"' if any(character in escaped for character in " '#") else escaped
