"""Which commands install host packages, and how. The package table and the package manager are stand-ins."""

import os
import platform
import signal
from dataclasses import dataclass
from pathlib import Path

import pytest

from labctl import Cancellation, Context, Lab
from labctl.api import doctor, images, up
from labctl.api.common import server_code
from labctl.base.errors import BAD_FILE, FAILED, HOST_LACKS, OK, USAGE, ActionFailed, HostLacks
from labctl.classroom import lifecycle, serve
from labctl.cli.main import run
from labctl.host import doctor as host_doctor
from labctl.host import libvirt_build, packages, vm_needs
from labctl.image import base_image
from labctl.image.store import ImageStore
from labctl.labfile.family import load_family
from tests.rig import host_packages
from tests.rig.errors import raises_code, refuses

REACHED = "test.reached"
# Each package provides a file of its name. The file `unknown` lists packages that cannot be installed, and
# `unlisted` those that fail apt's simulation.
MANAGER = """#!/bin/sh
cd "${0%/*}" || exit
case "$*" in
    *update | -Sy) echo refresh >>calls; : >lists; exit ;;
    *--dry-run) [ -e lists ] && ! printf '%s\\n' "$@" | grep -qsxf unlisted; exit ;;
esac
echo "Unpacking with $DEBIAN_FRONTEND $ZYPP_LOCK_TIMEOUT"
[ ! -e hook ] || . ./hook
names=$(printf '%s\\n' "$@" | sed -n 's/^for-//p')
echo $names >>calls
for name in $names; do ! grep -qsx "$name" unknown || { echo "E: no package $name"; exit 100; }; done
touch $names
"""
PERMITTED = Context(install_packages=True)


@dataclass
class StandInHost:
    directory: Path
    log: Path

    @property
    def calls(self):
        """Of the package manager: `refresh`, or the groups whose packages it was to install."""
        path = self.directory / "calls"
        return path.read_text().splitlines() if path.exists() else []

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return str(self.directory / name)


@pytest.fixture(autouse=True)
def no_installation(monkeypatch):
    """Replaces the fixture of conftest.py. Whether this host has libvirt's bindings must not matter."""
    monkeypatch.setattr(libvirt_build, "provide_binding", lambda: None)


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch):
    """A host that lacks one program of every group. Commands end right after the installation."""
    host = StandInHost(tmp_path, tmp_path / "state" / "packages.log")
    rows = [f"{group} {tmp_path / group} {f'for-{group} ' * 4} container engine" for group in packages.GROUPS]
    monkeypatch.setattr(packages, "TABLE", Path(host.write("table", "\n".join(rows))))
    for name in ("apt-get", "dnf", "zypper", "pacman"):
        Path(host.write(name, MANAGER)).chmod(0o755)
    (tmp_path / "state").mkdir()
    host.write("lists", "")
    host.write("roster.csv", "name\nKim\n")
    host.write("incus.yaml", "roster: roster.csv\nincus:\n  remote: school\n")
    host.write("bad.yaml", "services: [")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(packages, "manager", lambda: "apt")
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path / "state"))
    for name in ("LABCTL_NO_INSTALL", "LABCTL_MODE", "LABCTL_LAB", "LABCTL_INVOKED_AS"):
        monkeypatch.delenv(name, raising=False)

    def reached(*_, **__):
        raise ActionFailed("The command has come this far.", code=REACHED)

    for module, name in (
        (up, "bring_up"), (images, "require_podman"), (images, "staged"), (vm_needs, "require"),
        (doctor, "_findings"), (lifecycle, "backend_of"),
    ):  # fmt: skip
        monkeypatch.setattr(module, name, reached)
    return host


@pytest.mark.parametrize(
    ("command", "calls"),
    [
        ("up", ["up"]),
        ("up --mode vm", ["up vm"]),
        ("build", ["up"]),
        ("build --mode=vm", ["up vm"]),
        ("image ls", ["up"]),
        ("image load node.tar.zst", ["up"]),
        ("image prune --dry-run", []),
        ("doctor", []),
        ("doctor --accept", ["up"]),
        ("doctor --accept --mode vm", ["up vm"]),
        ("class up roster.csv", ["up"]),
        ("class up roster.csv --dry-run", []),
        ("class up roster.csv --incus school", ["incus"]),
        ("class up incus.yaml", ["incus"]),
        ("exercise test day1/ssh", ["up"]),
        ("exercise test day3/gfs2", []),
        ("exercise test day3/gfs2 --mode vm", ["up vm"]),
    ],
)
def test_a_command_installs_what_it_needs_once(host, capsys, monkeypatch, command, calls):
    monkeypatch.setattr("labctl.api.temporary.removed_on_exit", lambda _: Context().active())
    for _ in range(2):
        refuses(capsys, command.split(), FAILED, REACHED)
    assert host.calls == calls


@pytest.mark.parametrize(("words", "calls"), [([], ["up vm"]), (["--mode", "container"], ["up"])])
def test_the_mode_may_come_from_the_environment(host, capsys, monkeypatch, words, calls):
    monkeypatch.setenv("LABCTL_MODE", "vm")
    refuses(capsys, ["up", *words], FAILED, REACHED)
    assert host.calls == calls


@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("upp", USAGE),
        ("up --nodes banana", USAGE),
        ("up --nodes 99", USAGE),
        ("up --scenario none", USAGE),
        ("up --vm-image disk.qcow2", USAGE),
        ("up --file bad.yaml", BAD_FILE),
        ("up --dry-run", HOST_LACKS),
        ("build --family none", USAGE),
        ("doctor --family debian", USAGE),
        ("class up bad.yaml", BAD_FILE),
        ("exercise test none", USAGE),
    ],
)
def test_a_mistake_or_a_dry_run_installs_nothing(host, command, code):
    assert (run(command.split()), host.calls) == (code, [])


@pytest.mark.usefixtures("running_lab")
def test_a_lab_of_containers_refuses_mode_vm_before_qemu_is_installed(host, capsys):
    refuses(capsys, ["up", "--mode", "vm"], USAGE, "up.recreate_required")
    assert host.calls == []


def test_the_python_api_installs_only_if_its_context_permits_it(host):
    with raises_code("host.program_missing"):
        Lab.up("x")
    with raises_code(REACHED):
        images.list_images(Context())
    assert host.calls == []
    with raises_code(REACHED):
        Lab.up("x", context=PERMITTED)
    assert host.calls == ["up"]


def test_the_gateway_of_a_class_installs_nothing(monkeypatch):
    contexts = []
    monkeypatch.setattr(serve, "serve", lambda context, *_, **__: contexts.append(context))
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(server_code, "restart_from_copy", lambda *_: None)
    run(["class", "serve"])
    assert [context.install_packages for context in contexts] == [False]


def test_no_install_names_the_program_and_the_command(host, capsys, monkeypatch):
    monkeypatch.setenv("LABCTL_NO_INSTALL", "1")
    monkeypatch.setenv("LABCTL_LANG", "ko")
    stderr = refuses(capsys, ["up"], HOST_LACKS, "host.install_disabled")
    assert "컨테이너 엔진" in stderr
    assert "install for-up" in stderr
    assert host.calls == []


def test_without_a_package_manager_the_program_is_named(host, capsys, monkeypatch):
    monkeypatch.setattr(packages, "manager", lambda: None)
    refuses(capsys, ["build"], HOST_LACKS, "host.program_missing", fix=str(host.directory / "up"))


@pytest.mark.parametrize("manager", packages.MANAGERS)
def test_the_command_is_shown_and_its_output_is_logged(host, capsys, monkeypatch, manager):
    monkeypatch.setattr(packages, "manager", lambda: manager)
    stderr = refuses(capsys, ["up", "--json"], FAILED, REACHED)
    assert " ".join(packages.install_command(manager, ["for-up"])) in stderr
    assert "Unpacking" not in stderr
    assert "Unpacking with noninteractive 300" in host.log.read_text()


def test_apt_fetches_its_lists_if_they_lack_the_packages(host):
    (host.directory / "lists").unlink()
    with PERMITTED.active():
        packages.install_missing(["up"])
    assert host.calls == ["refresh", "up"]


def test_an_unknown_package_keeps_no_other_out(host, capsys):
    host.write("unknown", "up\n")
    stderr = refuses(capsys, ["up", "--mode", "vm"], HOST_LACKS, "host.install_failed", fix="install for-up")
    assert host.calls == ["up vm", "refresh", "up", "vm"]
    assert stderr.count("E: no package up") == 1
    assert str(host.log) in stderr


def test_a_program_that_its_package_does_not_provide_is_missing(host, capsys):
    host.write("hook", "exit 0")
    refuses(capsys, ["build"], HOST_LACKS, "host.program_missing", fix="apt-get -y")


def test_a_host_without_podman_also_gets_mmdebstrap_if_it_can(host, monkeypatch):
    podman = packages.Need("up", ("podman",), {"apt": ("for-up",)}, "")
    debian = packages.missing(["debian"])

    def missing(groups):
        return debian if "debian" in groups else () if (host.directory / "up").exists() else (podman,)

    monkeypatch.setattr(packages, "missing", missing)
    host.write("unknown", "debian\n")
    with PERMITTED.active():
        packages.install_missing(["up"])
    assert host.calls == ["debian up", "refresh", "debian", "up"]


def test_a_libvirt_binding_from_pip_needs_no_package(host, monkeypatch):
    host.write("table", "vm /nowhere/libvirt.py for-vm - - - binding")
    monkeypatch.syspath_prepend(Path(host.write("libvirt.py", "")).parent)
    with PERMITTED.active():
        packages.install_missing(["vm"])
    assert host.calls == []


def test_an_interruption_waits_for_the_package_manager(host):
    """The stand-in continues only after labctl has announced that it waits."""
    host.write("hook", "for _ in $(seq 600); do [ -e go ] || sleep 0.1; done")
    cancel = Cancellation()

    def on_event(event):
        if cancel.cancelled:
            host.write("go", "")
        elif event.message.startswith("$ "):
            cancel.cancel()

    with raises_code("cancelled"):
        Lab.up("x", context=Context(install_packages=True, cancel=cancel, on_event=on_event))
    assert (host.directory / "go").exists()
    assert (host.directory / "up").exists()


def test_mmdebstrap_is_installed_when_a_base_needs_it_and_if_permitted(host, monkeypatch):
    built = base_image.BaseImage("built", "packages")
    monkeypatch.setattr(base_image, "local_base", lambda *_, **__: None)
    monkeypatch.setattr(base_image, "pull", lambda *_: (None, "no such host"))
    monkeypatch.setattr(base_image, "have_mmdebstrap", (host.directory / "debian").exists)
    monkeypatch.setattr(base_image, "from_packages", lambda *_, **__: built)
    arguments = (ImageStore(host.directory), load_family("debian"), lambda _: None)
    with raises_code("image.base_unavailable", HostLacks, naming="no such host") as caught:
        base_image.get_base(*arguments)
    assert "mmdebstrap is not installed" in caught.value.details
    assert caught.value.fix == "labctl doctor --fix (installs mmdebstrap)"
    assert host.calls == []
    with PERMITTED.active():
        assert [base_image.get_base(*arguments) for _ in range(2)] == [built, built]
    assert host.calls == ["debian"]


# ---- doctor --fix ------------------------------------------------------------------------------


@pytest.fixture
def without_incus(host, monkeypatch):
    """A distribution that lacks this optional package, and a doctor that checks only programs."""
    host.write("unknown", "incus\n")
    host.write("unlisted", "for-incus\n")
    host.write("main_Packages", "")
    monkeypatch.setattr(packages, "APT_LISTS", host.directory)
    monkeypatch.setattr(doctor, "_findings", lambda: list(host_doctor._programs()))


@pytest.mark.usefixtures("without_incus")
def test_fix_calls_apt_once_without_test_tools_and_unavailable_packages(host, capsys):
    for _ in range(2):
        assert run(["doctor", "--fix"]) == OK
        assert "for-incus" in capsys.readouterr().err
    assert host.calls == ["up debian"]


@pytest.mark.usefixtures("without_incus")
def test_fix_tolerates_an_optional_package_that_another_manager_lacks(host, monkeypatch):
    monkeypatch.setattr(packages, "manager", lambda: "zypper")
    assert (run(["doctor", "--fix"]), host.calls) == (OK, ["up", "debian", "incus"])


@pytest.mark.usefixtures("without_incus")
def test_fix_fetches_missing_lists_even_for_optional_packages(host):
    host.write("up", "")
    for name in ("lists", "main_Packages"):
        (host.directory / name).unlink()
    assert (run(["doctor", "--fix"]), host.calls) == (OK, ["refresh", "debian"])


@pytest.mark.usefixtures("without_incus")
def test_fix_fails_for_a_required_package(host, capsys):
    host.write("unknown", "up\ndebian\n")
    refuses(capsys, ["doctor", "--fix"], HOST_LACKS, "host.install_failed", fix="install for-up")


# ---- ./lab test --------------------------------------------------------------------------------


@pytest.fixture
def distribution(monkeypatch):
    release = {"ID": "debian"}
    monkeypatch.setattr(platform, "freedesktop_os_release", lambda: release)
    return release


@pytest.mark.usefixtures("distribution")
def test_lab_test_installs_its_groups_at_once_and_continues_without_one(host):
    host.write("unknown", "test\n")
    host_packages.install({"up", "test", "browser"})
    assert host.calls[0] == "browser test up"
    assert [need.group for need in packages.missing(["up", "test", "browser"])] == ["test"]


@pytest.mark.parametrize(("chrome", "downloads"), [(None, 1), ("google-chrome", 0)])
def test_ubuntu_gets_its_browser_from_playwright(host, distribution, monkeypatch, chrome, downloads):
    commands = []
    distribution.update(ID="linuxmint", ID_LIKE="ubuntu debian")
    monkeypatch.setattr(host_packages, "browser_program", lambda: chrome)
    monkeypatch.setattr(host_packages, "run", lambda argv, **_: commands.append(argv))
    host_packages.install({"up", "browser"})
    assert host.calls == ["up"]
    assert sum("playwright" in argv for argv in commands) == downloads
