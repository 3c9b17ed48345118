"""The agent that the user names: a file on the host, or an agent that the nodes have installed.

The test runs it under a provider of its own, so the files of its real directory must be there too.
"""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Final

INSTALLED: Final = re.compile(r"ocf::?(\w[\w.-]*):(\w[\w.-]*)", re.ASCII)
MAX_LIBRARIES: Final = 64
MAX_LIBRARY_BYTES: Final = 2**20
# How a script finds its own directory, in the shell, Python and Perl.
OWN_DIRECTORY: Final = re.compile(rb"\$\{?0\b|BASH_SOURCE|__file__|FindBin|OCF_RESOURCE_PROVIDER")
PATH_END: Final = re.compile(rb"""/["']?([\w.+-]{1,200})""")
PYTHON_IMPORT: Final = re.compile(rb"(?m)^[ \t]*(?:from|import)[ \t]+(\w{1,200})")
# Arguments: the test's provider directory, the agent's name, and its provider or nothing for any.
# ln leaves the files that the test has copied.
LINK_INSTALLED: Final = """
mkdir -p "$1" || exit
for directory in "${1%/*}"/${3:-*}; do
    case $directory in "$1" | "$1"-notify) continue ;; esac
    [ -f "$directory/$2" ] || continue
    find "$directory/" -mindepth 1 -maxdepth 1 -exec ln -s -t "$1" {} + 2>/dev/null
done
[ -f "$1/$2" ]
"""


def installed_name(path: Path) -> tuple[str, str] | None:
    """The provider and the type, if the argument is no file but a name such as ocf:heartbeat:IPaddr2."""
    match = INSTALLED.fullmatch(str(path))
    return (match[1], match[2]) if match and not path.is_file() else None


def libraries(agent: Path) -> dict[str, bytes]:
    """By name, the files beside the agent that it reads, directly or through one of them.

    Only files that the scripts name are taken, because the directory may be the user's home.
    """
    directory, script = agent.resolve().parent, agent.read_bytes()
    files: dict[str, bytes] = {}
    pending = [] if script.startswith(b"\x7fELF") else [script]
    follows_paths = OWN_DIRECTORY.search(script) is not None
    while pending:
        text = pending.pop()
        names = {*(PATH_END.findall(text) if follows_paths else ())}
        names |= {module + b".py" for module in PYTHON_IMPORT.findall(text)}
        for name in sorted({*map(os.fsdecode, names)} - {agent.name, *files}):
            path = directory / name
            if len(files) < MAX_LIBRARIES and path.is_file() and path.stat().st_size <= MAX_LIBRARY_BYTES:
                files[name] = path.read_bytes()
                pending.append(files[name])
    return files
