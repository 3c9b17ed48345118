"""Checks whether this host can run a lab, and reports what is missing and how to fix it.

Kernel features are tried, not looked up: in a throw-away mount, network and PID namespace,
each trial bounded in time, so the host stays as it is.
"""

from __future__ import annotations

import contextlib
import importlib.util
import os
import platform
import resource
import shlex
import shutil
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from labctl.base import files, packaged
from labctl.base.errors import HostLacks, LabError
from labctl.base.run import run, stream
from labctl.base.text import ProgressCallback, Text
from labctl.host import filesystems, needs, packages, processes, wsl_needs
from labctl.host.capacity import available_memory
from labctl.host.cgroups import REMOUNTED
from labctl.host.limits import has_capability
from labctl.host.namespaces import PRIVATE, unshare
from labctl.host.needs import Cgroups, HostFinding

TRIAL_SECONDS = 15.0
# Separators and quotes in overlayfs's mount options and in storage.conf, where podman also expands variables.
NOT_IN_STATE_PATH = ',:"\\$\n'
TEST_GROUPS = ("test", "browser")  # `./lab test` installs these
# A Python that was compiled without their libraries' headers lacks these. No lab starts without the first.
# The others serve `why`, `audit`, virtual machines and the page's terminal.
LAB_MODULES, FEATURE_MODULES = ("_ctypes", "_ssl", "zlib"), ("_bz2", "_lzma", "readline")
# The program without which a trial says nothing about the kernel.
TRIAL_PROGRAMS = {
    "namespaces": "unshare",
    "bridge": "ip",
    "tun": "ip",
    "nftables": "nft",
    "network-faults": "nft",
    "node-firewall": "nft",
}

_OVERLAY = (
    'cd -- "$1" && mkdir lower upper work merged && '
    "mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work merged && : >merged/written"
)
_LINKS = (
    "ip link add labctl0 type bridge && ip link add labctl1 type veth peer name labctl2 && "
    "ip link set labctl1 master labctl0 && ip link set labctl0 up"
)
_NFT = "table ip labctl { chain out { type nat hook postrouting priority 100; masquerade; }; }"
# labctl.bubble.faults.nft uses the first of these that the kernel has.
_FAULT_HOOKS = (
    "table bridge labctl { chain trial { type filter hook forward priority 0; }; }",
    'table netdev labctl { chain trial { type filter hook egress device "lo" priority 0; }; }',
)
# firewalld does not start without its rule for IPv6_rpfilter. WSL's kernel has it from 6.6.114.1 on.
_REVERSE_PATH = (
    "table inet labctl { chain trial { type filter hook prerouting priority 0; "
    "meta nfproto ipv6 fib saddr . iif oif missing drop; }; }"
)


def examine(state: Path, *, nodes: int = 4) -> list[HostFinding]:
    """All findings, most basic first. state: the state directory, which need not exist.

    Problems are returned, not raised. Without root, checks that require it are omitted.
    """
    programs = {finding.id: finding for finding in _programs()}
    findings = [_root(), _python(), *programs.values(), *_podman()]
    if os.geteuid() == 0:
        findings += [_blame_missing_program(trial, programs) for trial in kernel_findings(state)]
    findings += _resources(state, nodes)
    findings += _surroundings()
    findings.append(filesystems.finding())
    return wsl_needs.advise(findings, state, packaged.data_file("images"))


def fix(findings: Sequence[HostFinding], on_line: ProgressCallback) -> None:
    """Fix what a command can fix; each command goes to on_line.

    Raises HostLacks when a command fails.  The caller shows what has no fix.
    """
    broken = [finding for finding in findings if finding.ok is not True and finding.fix]
    required = {package for finding in broken if finding.required for package in finding.packages}
    optional = {package for finding in broken for package in finding.packages} - required
    if required or optional:
        packages.install(sorted(required), optional=sorted(optional), on_line=on_line)
    for argv in dict.fromkeys(
        tuple(finding.fix) for finding in broken if finding.fix and not finding.packages
    ):
        on_line(f"$ {shlex.join(argv)}")
        result = stream(argv, timeout=300, on_line=on_line)
        if not result.ok:
            raise HostLacks(
                Text("{tool} failed.", tool=argv[0]),
                details=result.describe(),
                fix=shlex.join(argv),
                code="host.fix_failed",
            )


def cgroup_mode(root: Path = Path("/sys/fs/cgroup")) -> Cgroups:
    """How control groups are mounted here."""
    if (root / "cgroup.controllers").exists():
        return Cgroups.UNIFIED
    return Cgroups.HYBRID if (root / "unified" / "cgroup.controllers").exists() else Cgroups.LEGACY


def try_out(argv: Sequence[str | Path], *, stdin: str | None = None) -> str | None:
    """Run a command in private mount, network and PID namespaces: None when it worked, else why not."""
    try:
        result = run(
            [*unshare("--net", *PRIVATE), *argv],
            timeout=TRIAL_SECONDS,
            check=False,
            stdin=stdin,
            env={"PATH": packages.search_path()},
        )
    except LabError as error:
        return error.message
    if result.ok:
        return None
    output = (result.stderr.strip() or result.stdout.strip()).splitlines()
    return output[-1] if output else f"exit code {result.rc}"


def _root() -> HostFinding:
    if os.geteuid() != 0:
        return HostFinding.of(
            "root",
            False,
            Text("not running as root, which is required to create namespaces, networks and mounts."),
            Text("run labctl with sudo"),
        )
    if not has_capability("SYS_ADMIN") or not has_capability("NET_ADMIN"):
        return HostFinding.of(
            "root",
            False,
            Text("running as root, but without CAP_SYS_ADMIN or CAP_NET_ADMIN."),
            Text("if labctl runs in a container, start that container with --privileged"),
        )
    if has_capability("SYS_RESOURCE"):
        return HostFinding.of("root", True, Text("running as root"))
    return HostFinding.of(
        "root",
        True,
        Text("running as root, but without CAP_SYS_RESOURCE, so resource limits cannot be raised"),
    )


def _python() -> HostFinding:
    version = platform.python_version()
    missing = [name for name in (*LAB_MODULES, *FEATURE_MODULES) if importlib.util.find_spec(name) is None]
    if not missing:
        return HostFinding.of("python", True, f"Python {version}")
    message = Text(
        "Python {version} was built without these modules: {modules}",
        version=version,
        modules=", ".join(name.removeprefix("_") for name in missing),
    )
    ok = False if set(missing) & set(LAB_MODULES) else None
    return HostFinding.of("python", ok, message, Text("install labctl with the distribution's Python"))


def unlisted_ids() -> set[str]:
    """The findings that only the JSON has: tools that their commands install."""
    groups = (*TEST_GROUPS, "incus")
    return {_program_id(need) for need in packages.table() if need.group in groups}


def _program_id(need: packages.Need) -> str:
    return f"program-{Path(need.programs[0]).name}"


def _programs() -> Iterator[HostFinding]:
    name = packages.manager()
    for need in packages.table():
        # labctl.host.vm_needs and labctl.nodes.storage.choose report the first three. The rest is for tests.
        if need.group in ("vm", "binding", "iscsi", *packages.TEST_TOOL_GROUPS):
            continue
        required = need.group == "up"
        found = next((path for path in map(packages.find_program, need.programs) if path), None)
        if found:
            yield HostFinding.of(
                _program_id(need),
                True,
                Text("found at {path} (purpose: {purposes})", path=found, purposes=need.purpose),
                required=required,
            )
            continue
        wanted = () if need.group in TEST_GROUPS else packages.packages_for([need], name)
        yield HostFinding.of(
            _program_id(need),
            False if required else None,
            Text(
                "The program {program} is missing (purpose: {purposes}).",
                program=need.name,
                purposes=need.purpose,
            ),
            packages.install_hint([need], name),
            fix=packages.install_command(name, wanted) if name and wanted else None,
            required=required,
            packages=wanted,
        )


def _podman() -> Iterator[HostFinding]:
    if packages.find_program("podman"):
        try:
            yield needs.podman_finding()
        except LabError as error:
            yield HostFinding.of(
                "podman-version", False, error.message, Text("run podman --version for details")
            )


def kernel_findings(state: Path) -> Iterator[HostFinding]:
    """Try the kernel's features. Needs root."""
    alone = try_out(["true"])
    yield needs.judge_trial(
        "namespaces",
        Text("mount, network and PID namespaces"),
        alone,
        Text(
            "sysctl -w user.max_mnt_namespaces=1024 user.max_net_namespaces=1024; if labctl runs in a"
            " container, start that container with --privileged"
        ),
    )
    if alone is not None:
        return
    yield needs.judge_cgroups(
        cgroup_mode(), try_out([*REMOUNTED, "cat", "/sys/fs/cgroup/cgroup.controllers"]) is None
    )
    yield from _state_file_system(state)
    yield needs.judge_trial(
        "bridge", Text("bridge and veth interfaces"), try_out(["sh", "-c", _LINKS]), _load("bridge veth")
    )
    yield needs.judge_trial(
        "nftables",
        Text("nftables with NAT"),
        _try_rules(_NFT),
        _load("nft_chain_nat nft_masq"),
    )
    yield needs.judge_trial(
        "network-faults",
        Text("nftables for network faults"),
        _try_rules(_FAULT_HOOKS[0]) and _try_rules(_FAULT_HOOKS[1]),
        _load("nf_tables"),
        required=False,
    )
    yield needs.judge_trial(
        "node-firewall",
        Text("nftables for firewalld in container nodes"),
        _try_rules(_REVERSE_PATH),
        _load("nft_fib_inet"),
        required=False,
    )
    tun = try_out(["ip", "tuntap", "add", "dev", "labctl0", "mode", "tap"])
    yield needs.judge_trial(
        "tun", Text("TAP device for the nodes' external network access"), tun, _load("tun"), required=False
    )


def _blame_missing_program(trial: HostFinding, programs: Mapping[str, HostFinding]) -> HostFinding:
    """The trial's finding; if its program is missing, a warning with that program's fix instead."""
    name = TRIAL_PROGRAMS.get(trial.id)
    program = programs.get(f"program-{name}")
    if trial.ok or program is None or program.ok:
        return trial
    message = Text("not tested, because the program {program} is missing", program=name)
    return program.model_copy(
        update={"id": trial.id, "status": "warning", "message": message, "required": trial.required}
    )


def _state_file_system(state: Path) -> Iterator[HostFinding]:
    directory = existing(state)
    if unusable := _unusable_characters(state):
        yield unusable
        return
    with tempfile.TemporaryDirectory(prefix=".labctl-trial-", dir=directory) as folder:
        failure = try_out(["sh", "-c", _OVERLAY, "sh", folder])
    yield needs.judge_trial(
        "overlay",
        Text("overlay file system in {folder}", folder=directory),
        failure,
        Text("use a state directory on ext4 or XFS: LABCTL_STATE=/other/directory labctl …"),
    )
    yield needs.judge_trial(
        "state-exec",
        Text("running programs in {folder}", folder=directory),
        "noexec" if os.statvfs(directory).f_flag & os.ST_NOEXEC else None,
        Text("use a state directory that is not mounted with noexec: LABCTL_STATE=/other/directory labctl …"),
    )


def _unusable_characters(state: Path) -> HostFinding | None:
    path = str(state.resolve())
    found = next((character for character in f"{state}{path}" if character in NOT_IN_STATE_PATH), None)
    if found is None:
        return None
    return HostFinding.of(
        "overlay",
        False,
        Text("podman cannot use the character {character!r} in {path}.", character=found, path=path),
        Text("rename the directory or the disk, or use another one: LABCTL_STATE=/other/directory labctl …"),
    )


def require_usable_path(state: Path) -> None:
    """Raise HostLacks if no lab can run in a state directory with this path. It starts no program."""
    if finding := _unusable_characters(state):
        raise _unusable(state, finding)


def unusable_state(state: Path) -> HostLacks | None:
    """The error for a state directory whose file system cannot hold images and nodes."""
    for finding in _state_file_system(state):
        if finding.blocks and try_out(["true"]) is None:  # without namespaces, every trial fails
            return _unusable(state, finding)
    return None


def _unusable(state: Path, finding: HostFinding) -> HostLacks:
    return HostLacks(
        Text("The state directory {path} cannot hold a lab.", path=state),
        details=finding.message,
        fix=finding.mend,
        code="host.state_unsupported",
    )


def _try_rules(ruleset: str) -> str | None:
    return try_out(["nft", "-f", "-"], stdin=ruleset)


def _resources(state: Path, nodes: int) -> Iterator[HostFinding]:
    yield needs.judge_disk(shutil.disk_usage(existing(state)).free, str(state))
    yield needs.judge_memory(available_memory(), nodes)
    yield needs.judge_nofile(resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    for name in needs.INOTIFY_GOOD:
        value = files.read(Path("/proc/sys/fs/inotify") / name)
        if value:
            yield needs.judge_inotify(name, int(value))


def _surroundings() -> Iterator[HostFinding]:
    if _runs_here("corosync"):
        other = Text("corosync is running on this host; labs do not affect it")
        yield HostFinding.of("host-cluster", None, other, required=False)
    if files.read(Path("/sys/fs/selinux/enforce")) == "1":
        yield HostFinding.of(
            "selinux",
            True,
            Text("SELinux is enforcing; builds and nodes run with SELinux container labelling disabled"),
            required=False,
        )
    if files.read(Path("/sys/module/apparmor/parameters/enabled")) == "Y":
        yield HostFinding.of(
            "apparmor",
            True,
            Text(
                "AppArmor is enabled; the host's profiles also confine programs with the same path inside"
                " nodes"
            ),
            required=False,
        )
    for name, device in (("fuse", "/dev/fuse"), ("loop", "/dev/loop-control")):
        if Path(device).exists():
            yield HostFinding.of(name, True, Text("{device} exists", device=device), required=False)
        else:
            lacks = Text("{device} does not exist", device=device)
            yield HostFinding.of(name, None, lacks, f"modprobe {name}", required=False)


def existing(folder: Path) -> Path:
    """The directory, or the nearest one above it that is there (the same file system, most likely)."""
    return next(path for path in (folder, *folder.parents) if path.is_dir())


def _load(modules: str) -> Text:
    return Text(
        "run modprobe {modules}, or use a kernel that has these modules; if labctl runs in a container,"
        " start that container with --privileged",
        modules=modules,
    )


def _runs_here(program: str) -> bool:
    """Whether a program runs in our own PID namespace: those of labs do not count."""
    ours = Path("/proc/self/ns/pid").readlink()
    for process in processes.named(program):
        with contextlib.suppress(OSError):  # it has ended meanwhile, or is not ours to look at
            if (process / "ns/pid").readlink() == ours:
                return True
    return False
