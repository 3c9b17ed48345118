"""targetcli, as a user calls it: a command as words, or a shell that reads commands.

A command changes the configuration in memory. Then tgtd is brought to it, and only if that works does it
become the running configuration.
"""

from __future__ import annotations

import contextlib
import copy
import os
import sys
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any, ClassVar

from labctl.guest import command
from labctl.guest.files import locked
from labctl.guest.output import complain, complain_once, say
from labctl.guest.target import configuration, reconcile, tgtadm
from labctl.guest.targetcli import backstores, rtslib
from labctl.guest.targetcli.view import CONFIG, Entry, RTSLibError

sys.path.insert(0, f"{command.BUNDLE}/python")
rtslib.install()  # before targetcli is imported

from configshell_fb import ConfigShell, ExecutionError  # noqa: E402
from targetcli import __version__, ui_backstore, ui_root  # noqa: E402

SERVICE = "labctl-tgtd.service"
SAID = "/var/lib/labctl-iscsi/said-targetcli"
NOTICE = (
    "This node's kernel has no LIO target, so targetcli configures tgtd here, in user space.\n"
    "What differs: LUNs begin at 1 (LUN 0 is tgtd's controller); an ACL shows its initiator all LUNs of the\n"
    "target; CHAP of one ACL is demanded of all initiators of the target. What tgtd cannot do is refused."
)
USAGE = """Usage: targetcli [--version|--help|CMD]
  --version\t\tPrint version
  --help\t\tPrint this information
  CMD\t\t\tRun targetcli shell command and exit
  <nothing>\t\tEnter configuration shell"""
REFUSALS = (ExecutionError, RTSLibError, configuration.BadDocument, tgtadm.TgtError, OSError)


def main(argv: Sequence[str] | None = None) -> int:
    words = list(sys.argv[1:] if argv is None else argv)
    if words and words[0] in ("help", "--help", "-h"):
        complain(USAGE)
        return 255
    if words and words[0] in ("version", "--version", "-v"):
        complain(f"targetcli version {__version__}")
        return 0
    if os.geteuid() != 0:
        complain("Retry as root.")
        return 255
    complain_once(NOTICE, Path(SAID))
    adapt()
    with one_at_a_time():  # they write the preferences
        shell = Shell()
        ui_root.UIRoot(shell, as_root=True)
    if words:
        try:
            shell.run_cmdline(" ".join(words))
        except REFUSALS as refusal:
            complain(str(refusal))
            return 1
        return 0
    shell.show(configuration.running())
    say(f"targetcli shell version {__version__}\nFor help on commands, type 'help'.\n")
    while not shell._exit:
        try:
            shell.run_interactive()
        except REFUSALS as refusal:
            shell.log.error(str(refusal))
    if shell.prefs["auto_save_on_exit"]:
        shell.log.info("Global pref auto_save_on_exit=true")
        shell.run_cmdline("/ saveconfig")
    return 0


class Shell(ConfigShell):  # type: ignore[misc]  # it has no types
    _current_node: Any
    default_prefs: ClassVar = {
        **ConfigShell.default_prefs,
        "auto_add_default_portal": True,
        "auto_add_mapped_luns": True,
        "auto_cd_after_create": False,
        "auto_enable_tpgt": True,
        "auto_save_on_exit": True,
        "export_backstore_name_as_model": False,  # tgtd always does
        "max_backup_files": "10",
    }

    def __init__(self) -> None:
        super().__init__("~/.targetcli")
        self.log.debug = lambda _: None  # finds its caller by reading source files: slower than a command
        Path(configuration.STATE, "auth").mkdir(parents=True, exist_ok=True)  # see targets.PortalGroup.path

    def run_cmdline(self, cmdline: str) -> None:
        """Run a command and bring tgtd to what it changed, or change nothing. Raises REFUSALS."""
        with one_at_a_time():
            self.show(configuration.running())
            before = copy.deepcopy(CONFIG)
            try:
                super().run_cmdline(cmdline)
                if before != CONFIG:
                    commit(before)
            except BaseException:
                self.show(before)
                raise

    def show(self, config: Entry) -> None:
        """Rebuild the tree for this configuration, and stay where we are, or above where that is gone."""
        CONFIG.clear()
        CONFIG.update(config)
        self._root_node.refresh()
        path = self._current_node.path
        while path:
            with contextlib.suppress(ValueError):
                self._current_node = self._root_node.get_node(path)
                return
            path = path.rpartition("/")[0]
        self._current_node = self._root_node


def one_at_a_time() -> AbstractContextManager[None]:
    """The lock that every targetcli holds for each command."""
    return locked(Path(configuration.STATE, "targetcli.lock"))


def adapt() -> None:
    """Change what does not fit a node in targetcli-fb 2.1.53 as the bundle has it."""
    root, saved = ui_root.UIRoot, configuration.SAVED
    # Debian saves in /etc/rtslib-fb-target; the course, and this target's service, in /etc/target.
    ui_root.default_save_file = saved
    root.ui_command_saveconfig.__defaults__ = (saved,)
    root.ui_command_restoreconfig.__defaults__ = (saved, False, None, None)
    # It takes away everybody else's access to the folder that it saves in, be it /tmp.
    root._create_dir = lambda _, folder: Path(folder).mkdir(mode=0o700, parents=True, exist_ok=True)
    ui_backstore.UIBackstores._user_backstores = lambda _: ()  # see rtslib.install()
    # What it calls sparse takes up all of its size on the host's disk.
    ui_backstore.UIFileIOBackstore._create_file = lambda _, *how: backstores.make_file(*how)


def commit(before: Entry) -> None:
    """Bring tgtd to the changed configuration, or back to the one before. Raises ExecutionError."""
    start_tgtd()
    old, new = configuration.wanted(before), configuration.wanted(CONFIG)
    # A disk that was missing before is not this command's fault.
    faults = {configuration.fault(disk) for target in old.targets for disk in target.disks}
    known = {*old.problems, *(f"{fault}{reconcile.LEFT_OUT}" for fault in faults)}
    problems = [*new.problems, *reconcile.refusals(new)]
    if known.issuperset(problems):
        try:
            problems = reconcile.configure(CONFIG)
        except tgtadm.TgtError as error:
            problems = [str(error)]
        if not known.issuperset(problems):
            reconcile.configure(before)
    if new_ones := [problem for problem in problems if problem not in known]:
        raise ExecutionError("\n".join(["Nothing has changed:", *new_ones]))


def start_tgtd() -> None:
    if tgtadm.answers():
        return
    done = command.run(["systemctl", "start", SERVICE], timeout=60)
    if done.rc != 0 or not tgtadm.answers(5):
        raise ExecutionError(f"{SERVICE} does not start: {done.err.strip()}\nsee: systemctl status {SERVICE}")
