"""Keeps the host's AppArmor profiles out of the nodes (docs/adr/0026-apparmor.md).

A profile attaches by path to any program that an unconfined process starts, in a container too, but only
within that process's policy namespace (apparmor(7)). The host's own policy is never changed.
"""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from labctl.base import files
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.run import run
from labctl.base.threads import ThreadPool
from labctl.host import processes

log = logging.getLogger("labctl.bubble")

APPARMOR = Path("/sys/kernel/security/apparmor")
ENABLED = Path("/sys/module/apparmor/parameters/enabled")
# Profiles of AppArmor 5 (profiles/apparmor.d) that break the nodes: lsblk may not read a node's /sys/block,
# and curl may write only below home and temporary directories.
HARMFUL = frozenset({"lsblk (enforce)", "curl (enforce)"})
# Since AppArmor 4 these have profiles that only name them, and a privileged container inherits the name. A
# confined program accepts signals only from the label "unconfined" (abstractions/base), so nothing in the
# node could then stop it.
RUNTIMES = frozenset({"podman", "conmon", "crun", "runc"})
# Programs of the nodes, or of packages that guides add, for which distributions have profiles.
SIGNALLED = frozenset(
    {"chronyd", "rsyslogd", "tcpdump", "ping", "mysqld", "mariadbd", "apache2", "haproxy", "named", "ntpd",
     "dnsmasq", "smbd", "nmbd", "slapd", "squid", "unbound"}
)  # fmt: skip
# aa_change_onexec(2) writes here. The request belongs to the thread, and its children inherit it.
ON_EXEC = Path("/proc/thread-self/attr/apparmor/exec")

T = TypeVar("T")


def create_namespace(paths: LabPaths) -> str:
    """Create an empty AppArmor policy namespace, in which the host's profiles do not apply to the nodes.

    Returns its name; "" if none is needed, or if that fails.
    """
    if not _has_harmful_profiles():
        return ""
    namespace = _namespace(paths)
    try:
        _with_securityfs(lambda: namespace.mkdir(exist_ok=True))
        # Test that a program can be started in it.
        start_in(namespace.name, lambda: run(["true"], timeout=10))
    except (OSError, LabError) as error:
        log.warning("the host's AppArmor profiles apply in the nodes: %s", error)
        return ""
    return namespace.name


def start_in(namespace: str, start: Callable[[], T]) -> T:
    """Start a program in an AppArmor policy namespace ("" for none), by calling start(). Return its result.

    The program cannot switch namespaces itself: with kernel.apparmor_restrict_unprivileged_unconfined=1,
    that needs CAP_MAC_OVERRIDE (Linux, aa_change_profile), which the lab's PID 1 has but does not pass on.
    So PID 1 requests the switch, in a temporary thread, because the request applies to the whole thread.
    """
    if not namespace:
        return start()

    def request_and_start() -> T:
        # This is aa_change_onexec(2): the programs that this thread starts run unconfined in the namespace.
        ON_EXEC.write_text(f"exec :{namespace}:unconfined")
        return start()

    with ThreadPool(1) as pool:
        return pool.submit(request_and_start).result()


def confines_nodes(paths: LabPaths) -> bool:
    """Whether harmful profiles of the host apply in the running lab. Call it from the host's side."""
    if not _has_harmful_profiles():
        return False
    try:
        # The nodes inherit the AppArmor label of the lab's podman service, which listens on this socket.
        label = (processes.PROC / f"{processes.server_pid(paths.socket)}/attr/apparmor/current").read_text()
    except OSError:  # podman is restarting
        return False
    # The nodes escape the host's profiles only if the label is in the lab's policy namespace alone. A label
    # that is in the host's as well is "unconfined//&:NAME:unconfined" (aa_stack_profile(2)).
    is_stacked = "//&" in label
    is_in_lab_namespace = label.startswith(f":{_namespace(paths).name}:")
    return is_stacked or not is_in_lab_namespace


def remove_namespace(paths: LabPaths) -> None:
    """Remove the policy namespace after the lab's processes have exited."""
    with contextlib.suppress(OSError):  # most labs have none
        _with_securityfs(_namespace(paths).rmdir)


def _namespace(paths: LabPaths) -> Path:
    return APPARMOR / "policy/namespaces" / "-".join(paths.cgroup.parts)


def _with_securityfs(action: Callable[[], T]) -> T:
    """Call `action` where AppArmor's files are visible, and return its result. Raises OSError.

    Docker mounts no securityfs, although the host's profiles apply in its containers. A temporary thread then
    mounts it in a namespace of its own, so this works both in the bubble and after the bubble has ended.
    """
    if APPARMOR.exists() or files.read(ENABLED) != "Y":
        return action()
    from labctl.base import syscalls  # ctypes is slow to import

    def mount_and_act() -> T:
        syscalls.unshare(syscalls.CLONE_NEWNS)
        syscalls.mount("/sys", flags=syscalls.MS_REC | syscalls.MS_SLAVE)
        syscalls.mount(str(APPARMOR.parent), file_system="securityfs")
        return action()

    with ThreadPool(1) as pool:
        return pool.submit(mount_and_act).result()


def _has_harmful_profiles() -> bool:
    """Whether the host has profiles that would break programs in the nodes, or block signals to them."""
    try:
        listing = _with_securityfs(lambda: files.read(APPARMOR / "profiles"))
    except OSError as error:
        log.warning("cannot list the host's AppArmor profiles: %s", error)
        return False
    profiles = listing.splitlines()  # each is "NAME (MODE)"; a name may be a path
    if not HARMFUL.isdisjoint(profiles):  # these deny file access that programs in the nodes need
        return True
    mode_by_program = {}
    for line in profiles:
        name, _, mode = line.rpartition(" ")
        mode_by_program[Path(name).name] = mode
    # A container inherits the profile name of its runtime, such as crun. A confined program accepts signals
    # only from "unconfined", so nothing in the node could stop it.
    labels_containers = not RUNTIMES.isdisjoint(mode_by_program)
    confines_node_programs = any(mode_by_program.get(program) == "(enforce)" for program in SIGNALLED)
    return labels_containers and confines_node_programs
