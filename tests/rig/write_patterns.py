"""Common ways to change a file, and what a power loss leaves of each. SERVER has the results of a VM.

Each pattern is applied to a file from the node's image, and to one that the node has written itself. A
container's overlay treats the two differently, and a server does not.
"""

from __future__ import annotations

import base64
from pathlib import Path
from typing import NamedTuple

import pytest

from labctl.base.wait import wait_until
from tests.rig.driver import Driver
from tests.rig.fault_contract import boot_id
from tests.rig.tiers import FAMILY

NEW = b"new\n"


class Pattern(NamedTuple):
    """script: changes the file $f, or creates $f.new.

    committed: the result if the journal has been committed since, as it is every five seconds.
    uncommitted: the other results that a power loss before that commit can have.
    """

    script: str
    committed: str
    uncommitted: tuple[str, ...] = ()


SERVER = {
    "rename": Pattern('echo new >"$f.tmp"; mv "$f.tmp" "$f"', "new", ("old",)),
    "sed": Pattern("sed -i -n '1c new' \"$f\"", "new", ("old",)),
    # The truncation is a transaction of its own, before the data is written.
    "truncate": Pattern('echo new >"$f"', "new", ("old", "empty")),
    "clear": Pattern(': >"$f"', "empty", ("old",)),
    # Within a block that the file has, the new size is committed without the data: see
    # ext4_da_should_update_i_disksize() in Linux.
    "append": Pattern('echo new >>"$f"', "padded", ("old",)),
    "append-and-fsync": Pattern('echo new >>"$f"; sync "$f"', "appended"),
    "create": Pattern('echo new >"$f.new"', "empty", ("missing",)),
    "create-and-fsync": Pattern('echo new >"$f.new"; sync "$f.new"', "new"),
    "chmod": Pattern('chmod 600 "$f"', "private", ("old",)),
    "delete": Pattern('rm "$f"', "missing", ("old",)),
}
# The commit may write the last block of a file that the overlay has just copied, as a server's writeback may.
WRITTEN_EARLY = {("append", "image"): "appended"}
PACKAGE = "labctl-write-pattern"
# Files that no program reads. Their sizes are no multiple of a block, so an append fills the last one.
UNUSED_FILES = (
    "find /usr/share/doc /usr/share/licenses /usr/share/man -type f -links 1 -perm 644"
    " -size +100c -size -4000c ! -newer /etc/machine-id 2>/dev/null | sort"
)
BUILD_PACKAGE = f"""
mkdir -p /run/package/DEBIAN /run/package/opt; echo new >/run/package/opt/{PACKAGE}
printf 'Package: {PACKAGE}\\nVersion: 1\\nArchitecture: all\\nMaintainer: none\\nDescription: test\\n' \\
    >/run/package/DEBIAN/control
dpkg --purge {PACKAGE}; dpkg-deb --build /run/package /run/package.deb
"""
# A slow VM would otherwise write the data by itself. A container's kernel settings are read-only.
NO_WRITEBACK = "sysctl --quiet vm.dirty_writeback_centisecs=0 || :"
# The pause lets the writes end that ext4 has started for the replaced files.
COMMIT = "sleep 1; echo other >/root/other; sync /root/other"
READ = 'for f; do if [ -e "$f" ]; then echo "$(stat -c %a "$f"):$(base64 -w0 "$f")"; else echo; fi; done'

Results = dict[tuple[str, str], str]


def one_node(directory: Path) -> tuple[str, ...]:
    """The options of `up` for a lab with one node and nothing else."""
    file = directory / "lab.yaml"
    file.write_text("services: {node1: }\nx-lab: {cluster: {enabled: false}, storage: {driver: none}}\n")
    return ("--file", str(file), "--no-snapshot")


class PatternLab:
    """Applies all patterns to one node, and cuts its power."""

    def __init__(self, lab: Driver, node: str) -> None:
        self._lab, self._node = lab, node
        self._unused_files = self._shell(UNUSED_FILES).splitlines()

    def results(self, *, committed: bool) -> Results:
        """The state of each file after the next boot, by pattern and origin."""
        files = {}
        for name in SERVER:
            files[name, "image"] = self._unused_files.pop()
            files[name, "node"] = f"/root/{name}-{len(self._unused_files)}"
        copies = [f"cp {files[name, 'image']} {files[name, 'node']}" for name in SERVER]
        self._shell("\n".join([NO_WRITEBACK, *copies, "sync -f /root"]))
        before = self._read(files)

        # An fsync commits the journal, so the patterns that have one come first.
        order = sorted(files, key=lambda key: "fsync" not in key[0])
        scripts = [f"f={files[key]}; {SERVER[key[0]].script}" for key in order]
        self._shell("\n".join([*scripts, COMMIT if committed else ""]))
        self._power_cycle()

        changed = {key: f"{path}.new" if key[0].startswith("create") else path for key, path in files.items()}
        return {key: _state(found, before[key]) for key, found in self._read(changed).items()}

    def installed_package(self) -> list[str]:
        """Install a package, cut the power, and return its status, its file, and dpkg's complaints."""
        self._shell(f"{NO_WRITEBACK}; {BUILD_PACKAGE}\nsync -f /root")
        self._shell(f"dpkg --install /run/package.deb; {COMMIT}")
        self._power_cycle()
        status = f"dpkg-query --show --showformat='${{db:Status-Status}}\\n' {PACKAGE}"
        return self._shell(
            f"{status}; cat /opt/{PACKAGE}; dpkg --audit; dpkg --verify {PACKAGE}"
        ).splitlines()

    def _power_cycle(self) -> None:
        self._lab("power", "cycle", self._node)
        wait_until("the boot", lambda: boot_id(self._lab, self._node), timeout=self._lab.timeout, every=1)

    def _read(self, files: dict[tuple[str, str], str]) -> Results:
        lines = self._lab.on(self._node, "sh", "-ec", READ, "read", *files.values()).stdout.splitlines()
        return dict(zip(files, lines, strict=True))

    def _shell(self, script: str) -> str:
        return self._lab.on(self._node, "sh", "-ec", script).stdout


def _state(found: str, before: str) -> str:
    """Name the state of a file. Both arguments are lines of READ."""
    if not found:
        return "missing"
    mode, _, encoded = found.partition(":")
    content, old = base64.b64decode(encoded), base64.b64decode(before.partition(":")[2])
    if content == old:
        return "private" if mode == "600" else "old"
    states = {NEW: "new", b"": "empty", old + NEW: "appended", old + bytes(len(NEW)): "padded"}
    return states.get(content, f"damaged: {content[-20:]!r}")


class WritePatternTests:
    """The tests that a container and a VM must both pass. They need the fixture `patterns`, a PatternLab."""

    def test_after_a_commit_each_file_is_in_the_state_of_a_server(self, patterns):
        found = patterns.results(committed=True).items() - WRITTEN_EARLY.items()
        assert {key: state for key, state in found if state != SERVER[key[0]].committed} == {}

    def test_before_a_commit_each_file_is_in_a_state_that_a_server_allows(self, patterns):
        found = patterns.results(committed=False).items() - WRITTEN_EARLY.items()
        allowed = {name: (pattern.committed, *pattern.uncommitted) for name, pattern in SERVER.items()}
        assert {key: state for key, state in found if state not in allowed[key[0]]} == {}

    @pytest.mark.skipif(FAMILY not in ("debian", "debian13"), reason="the package is made for dpkg")
    def test_an_installed_package_is_complete(self, patterns):
        assert patterns.installed_package() == ["installed", "new"]
