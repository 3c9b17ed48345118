"""Which programs the lab needs, which package has them here, and how to install it.

The table is packages.txt next to this file.
"""

from __future__ import annotations

import importlib.util
import os
import shlex
import shutil
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files
from labctl.base.context import current
from labctl.base.deadline import Deadline
from labctl.base.errors import HostLacks
from labctl.base.paths import state_root
from labctl.base.run import RunResult, run, spawn
from labctl.base.text import Joined, ProgressCallback, Text

TABLE = Path(__file__).with_name("packages.txt")
MANAGERS = ("apt", "dnf", "zypper", "pacman")
TEST_TOOL_GROUPS = ("git", "pasta", "upgrade", "faketime", "sudo", "strace", "rsync", "acl", "dbus")
GROUPS = ("up", "debian", "vm", "binding", "iscsi", "incus", "test", "browser", *TEST_TOOL_GROUPS)
APT_LISTS = Path("/var/lib/apt/lists")
# podman's helpers are not on PATH, and a user's PATH may lack the sbin directories.
MORE_PATH = (
    "/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/sbin",
    "/usr/local/libexec/podman", "/usr/local/lib/podman", "/usr/libexec/podman", "/usr/lib/podman",
)  # fmt: skip

_INSTALL: Mapping[str, tuple[str, ...]] = {
    "apt": ("apt-get", "-y", "--no-install-recommends", "-o", "DPkg::Lock::Timeout=300",
            "-o", "Dpkg::Use-Pty=0", "install"),
    # Not strict: a row may name a package that some releases lack, as EL10 lacks slirp4netns.
    "dnf": ("dnf", "-y", "--setopt=install_weak_deps=False", "--setopt=strict=False", "install"),
    "zypper": ("zypper", "--non-interactive", "install", "--no-recommends"),
    "pacman": ("pacman", "-S", "--needed", "--noconfirm"),
}  # fmt: skip
_FAMILIES = (("apt", {"debian", "ubuntu"}), ("dnf", {"fedora", "rhel", "centos"}),
             ("zypper", {"suse", "opensuse"}), ("pacman", {"arch"}))  # fmt: skip
_INSTALL_SECONDS = 1800.0
# zypper gives up immediately when another one is running, but for this timeout: ZYppFactory.cc.
_ENVIRONMENT = {"DEBIAN_FRONTEND": "noninteractive", "ZYPP_LOCK_TIMEOUT": "300"}
_APT_UPDATE = ("apt-get", "-q", "-o", "DPkg::Lock::Timeout=300", "update")


@dataclass(frozen=True)
class Need:
    """One row of the table: any of these programs will do; a path is a file that must be there.

    A path may be a pattern with * and ?, since distributions have different directories.
    """

    group: str
    programs: tuple[str, ...]
    packages: Mapping[str, tuple[str, ...]]
    purpose: str

    @property
    def name(self) -> str:
        return "|".join(self.programs)


def read_table(text: str) -> tuple[Need, ...]:
    """The rows of packages.txt. Raises ValueError with the line's number for a malformed one."""
    rows = []
    for number, line in enumerate(text.splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        fields = line.split(maxsplit=6)
        if len(fields) != 7 or fields[0] not in GROUPS:
            raise ValueError(f"packages.txt line {number}: not seven columns, or an unknown group")
        packages = {
            manager: () if column == "-" else tuple(column.split(","))
            for manager, column in zip(MANAGERS, fields[2:6], strict=True)
        }
        rows.append(Need(fields[0], tuple(fields[1].split("|")), packages, Text(fields[6])))
    return tuple(rows)


def table() -> tuple[Need, ...]:
    """Every need, in the table's order."""
    return read_table(TABLE.read_text())


def search_path() -> str:
    return os.pathsep.join([os.environ.get("PATH", os.defpath), *MORE_PATH])


def find_program(name: str) -> Path | None:
    """Where a program (or, for an absolute path or a pattern of one, a file) is; None when it is not."""
    if name.startswith("/"):
        return next(iter(sorted(Path("/").glob(name[1:]))), None)
    program = shutil.which(name, path=search_path())
    return Path(program) if program else None


def missing(
    groups: Collection[str], *, find: Callable[[str], Path | None] = find_program
) -> tuple[Need, ...]:
    """The needs of these groups (of GROUPS) that the host does not meet."""
    return tuple(need for need in table() if need.group in groups and not any(map(find, need.programs)))


def manager(
    *, os_release: Path = Path("/etc/os-release"), find: Callable[[str], Path | None] = find_program
) -> str | None:
    """The distribution's package manager, one of MANAGERS; None when there is none of them.

    The distribution's name goes first: Debian carries a dnf, and Fedora an apt.
    """
    like = _distribution(os_release)
    preferred = [name for name, words in _FAMILIES if words & like]
    return next((name for name in (*preferred, *MANAGERS) if find(_INSTALL[name][0])), None)


def packages_for(needs: Iterable[Need], manager_name: str | None) -> tuple[str, ...]:
    """The packages that meet these needs, sorted; without those that the distribution lacks."""
    if manager_name is None:
        return ()
    return tuple(sorted({package for need in needs for package in need.packages[manager_name]}))


def install_command(manager_name: str, packages: Sequence[str]) -> tuple[str, ...]:
    """The command that installs packages without asking anything."""
    return (*_INSTALL[manager_name], *packages)


def install_hint(needs: Sequence[Need], manager_name: str | None) -> str:
    """The command, as text, that installs what meets these needs."""
    packages = packages_for(needs, manager_name)
    if manager_name is None or not packages:
        return Text(
            "install {packages} with the distribution's package manager",
            packages=", ".join(need.name for need in needs),
        )
    return shlex.join(install_command(manager_name, packages))


def install(packages: Sequence[str], *, optional: Sequence[str] = (), on_line: ProgressCallback) -> None:
    """Install as many of these packages as possible; every command goes to on_line.

    optional: further packages, which this release of the distribution may lack.
    Raises HostLacks if there is no package manager, or a package that is not optional fails.
    """
    name = manager()
    if name is None:
        raise HostLacks(
            Text("No supported package manager was found on this host."),
            fix=Text(
                "install {packages} with the distribution's package manager", packages=" ".join(packages)
            ),
            code="host.no_package_manager",
        )
    log = state_root() / "packages.log"
    # An optional package that apt's lists lack is no reason to fetch them again.
    expected = packages or (() if any(APT_LISTS.glob("*_Packages*")) else optional)
    if expected and (refresh := refresh_command(name, install_command(name, expected))):
        _run_logged(refresh, log, on_line)
    if name == "apt":
        available = [package for package in optional if _apt_accepts(install_command(name, [package]))]
        failures = _install_together(name, [*packages, *available], log, on_line)
    else:
        available = list(optional)
        failures = _install_together(name, packages, log, on_line)
        failures |= _install_singly(name, optional, log, on_line)
    if skipped := [package for package in optional if package in failures or package not in available]:
        on_line(
            Text("Skipped optional packages that cannot be installed: {packages}", packages=" ".join(skipped))
        )
    if failed := [package for package in packages if package in failures]:
        first = failures[failed[0]]
        raise HostLacks(
            Text("{program} could not install {packages}.", program=first.argv[0], packages=" ".join(failed)),
            details=Joined("\n", [first.describe(), Text("Full log: {path}", path=log)]),
            fix=shlex.join(install_command(name, failed)),
            code="host.install_failed",
        )


def _install_together(
    name: str, packages: Sequence[str], log: Path, on_line: ProgressCallback
) -> dict[str, RunResult]:
    """Returns the failures by package. A package that fails keeps no other out."""
    if not packages or _run_logged(install_command(name, packages), log, on_line).ok:
        return {}
    if name == "apt":  # old lists name versions that the mirror has dropped
        _run_logged(_APT_UPDATE, log, on_line)
    return _install_singly(name, packages, log, on_line)


def _install_singly(
    name: str, packages: Sequence[str], log: Path, on_line: ProgressCallback
) -> dict[str, RunResult]:
    results = {package: _run_logged(install_command(name, [package]), log, on_line) for package in packages}
    return {package: result for package, result in results.items() if not result.ok}


def _run_logged(argv: tuple[str, ...], log: Path, on_line: ProgressCallback) -> RunResult:
    """Run a package manager. It is never killed, because that would leave packages half installed."""
    from labctl.base.wait import wait_until  # slow to import, and rarely needed

    def wait() -> None:
        wait_until(argv[0], lambda: process.poll() is not None, timeout=Deadline.fixed(_INSTALL_SECONDS))

    on_line(f"$ {shlex.join(argv)}")
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("a+", errors="replace") as output:
        print("$", shlex.join(argv), file=output, flush=True)
        process = spawn(argv, log_file=log, env={**_ENVIRONMENT, "PATH": search_path()})
        try:
            wait()
        except KeyboardInterrupt:
            current().note(Text("Waiting for {program} to finish.", program=argv[0]))
            wait()
            raise
        return RunResult(argv, process.returncode, output.read(), "")


def refresh_command(
    name: str, argv: Sequence[str], *, lists: Path = Path("/var/lib/pacman/sync")
) -> tuple[str, ...]:
    """What fetches the lists of packages before argv installs some; nothing where those here will do."""
    if name == "apt" and not _apt_accepts(argv):
        return _APT_UPDATE
    # Arch's container images have no lists. Where there are some, newer ones would ask for a whole upgrade.
    if name == "pacman" and not any(lists.glob("*.db")):
        return ("pacman", "-Sy")
    return ()


def _apt_accepts(argv: Sequence[str]) -> bool:
    return run([*argv, "--dry-run"], timeout=120, check=False, env=_ENVIRONMENT).ok


def lab_groups(mode: str | None) -> tuple[str, ...]:
    """The groups for a lab. Those of virtual machines are large, and need an explicit `--mode vm`."""
    return ("up", "vm") if mode == "vm" else ("up",)


def install_missing(groups: Collection[str]) -> None:
    """Name and install what these groups (of GROUPS) lack, if the context permits it. Raises HostLacks."""
    context = current()
    if not context.install_packages or not (lacking := _unmet(groups)):
        return
    name = manager()
    if os.environ.get("LABCTL_NO_INSTALL"):
        programs = (
            Text("missing program: {program} (purpose: {purposes})", program=need.name, purposes=need.purpose)
            for need in lacking
        )
        raise HostLacks(
            Text("Missing packages were not installed because LABCTL_NO_INSTALL is set."),
            details=Joined("\n", programs),
            fix=install_hint(lacking, name),
            code="host.install_disabled",
        )
    # Without podman there is no image, and building one probably needs mmdebstrap. That saves a call of apt.
    if name == "apt" and any(need.name == "podman" for need in lacking):
        lacking += missing(["debian"])
    if packages := packages_for(lacking, name):
        context.note(
            Text(
                "Installing these packages with {manager}: {packages}",
                manager=name,
                packages=" ".join(packages),
            )
        )
        try:
            install(packages, on_line=context.say)
        except HostLacks:
            if _unmet(groups):
                raise
    require(groups)


def require(groups: Collection[str]) -> None:
    """Raises HostLacks if these groups (of GROUPS) lack a program."""
    if lacking := _unmet(groups):
        programs = ", ".join(need.name for need in lacking)
        raise HostLacks(
            Text("Required programs are not installed: {programs}.", programs=programs),
            fix=install_hint(lacking, manager()),
            code="host.program_missing",
        )


def _unmet(groups: Collection[str]) -> list[Need]:
    """Like missing(), but a libvirt binding that pip has built counts, too."""
    return [
        need
        for need in missing(groups)
        if not ("libvirt.py" in need.name and importlib.util.find_spec("libvirt"))
    ]


def _distribution(os_release: Path) -> set[str]:
    """The words of ID and ID_LIKE (os-release(5)), opensuse-leap and its like cut to opensuse."""
    lines = files.read(os_release).splitlines()
    values = dict(line.split("=", 1) for line in lines if "=" in line)
    words = " ".join(values.get(key, "").strip("\"'") for key in ("ID", "ID_LIKE")).split()
    return {"opensuse" if word.startswith("opensuse") else word for word in words}
