"""The lio driver for virtual machines, which use their own kernels as iSCSI target and initiators.

The target is a VM of the lab with LIO, configured by rtslib and saveconfig.json. The disks are files in that
VM, as in the course. The nodes log in with open-iscsi. The host needs no iSCSI support.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from labctl.guest import scripts
from labctl.nodes.engine.base import Appliance, Engine, File, at_boot
from labctl.nodes.storage import driver, saveconfig
from labctl.nodes.storage.base import CONFIG, CONFIG_NAME, LIO, PROGRAM, TARGET
from labctl.nodes.storage.driver import Driver

if TYPE_CHECKING:
    from labctl.base.paths import LabPaths
    from labctl.labfile.family import Family
    from labctl.labfile.model import LabSpec, NodeSpec

OWN_DISKS = "--own-disks"


class VmLio(Driver):
    """The lio driver for virtual machines, each of which has its own kernel."""

    name = LIO
    disks_on_host = False

    def appliance(self, lab: LabSpec, paths: LabPaths) -> Appliance:
        # No host directories are mounted: the disks and the configuration are inside the VM.
        argv = (PROGRAM, "serve", OWN_DISKS, "--config", CONFIG)
        return replace(super().appliance(lab, paths), argv=argv, mounts=())

    def appliance_files(self, paths: LabPaths) -> list[File]:
        program = "#!/usr/bin/python3\n" + scripts.source("lio_target.py")
        return [File(PROGRAM, program.encode(), mode=0o755), _config(paths)]

    def node_files(self, lab: LabSpec, node: NodeSpec, *, login: bool) -> list[File]:
        return _login_files(lab, lab.family_of(node)) if login else []

    def update(self, engine: Engine, lab: LabSpec, paths: LabPaths) -> None:  # noqa: ARG002
        target = engine.node(TARGET)
        target.put([_config(paths)])
        target.run([PROGRAM, "apply", OWN_DISKS, CONFIG], timeout=60)

    def log_in(self, engine: Engine, lab: LabSpec, node: NodeSpec) -> None:
        vm, family = engine.node(node.name), lab.family_of(node)
        driver.log_in(vm, lab, _login_files(lab, family))
        vm.run(["systemctl", "reset-failed", driver.login_unit(family)], timeout=30, check=False)

    def recent_log(self, engine: Engine, node: str) -> str:
        return driver.journal(engine.node(node), "iscsid", "*iscsi.service")

    def question(self, lab: LabSpec) -> str:
        """Return the shell fragment that prints a node's storage state.

        A failed login at boot counts as not configured, so that `up` retries it.
        """
        all_login_units = self.login_units(lab)  # in a mixed lab, this includes the containers' units
        # EL's iscsi.service ignores iscsiadm's exit code (ExecStart=-), so it is active after a failed login.
        print_exit_codes = f"systemctl show -P ExecMainStatus {_login_units(lab)}"
        # The node needs an iSCSI node record, and a login unit whose iscsiadm has succeeded, found an
        # existing session, or found nothing to log in to.
        conditions = (
            driver.has_record(lab),
            f"! systemctl -q is-failed {all_login_units}",
            f"{print_exit_codes} | grep -qxE '0|{driver.SESSION_EXISTS}|{driver.NO_OBJECTS}'",
        )
        lines = [" && ".join((*conditions, "echo 'storage configured'"))]
        for disk in lab.storage.disks:
            link = saveconfig.stable_path(lab, disk.name)
            lines.append(f"[ -b '{link}' ] && echo 'storage disk {disk.name}'")
        return "\n".join(lines) + "\n"

    def login_units(self, lab: LabSpec) -> str:
        """Return the systemd units that log in at boot, as shell words."""
        return _login_units(lab)


def _login_units(lab: LabSpec) -> str:
    return " ".join(dict.fromkeys(map(driver.login_unit, lab.member_families)))


def _config(paths: LabPaths) -> File:
    return File(CONFIG, (paths.target / CONFIG_NAME).read_bytes(), mode=0o600)


def _login_files(lab: LabSpec, family: Family) -> list[File]:
    """Return the iSCSI node record, with any mutual CHAP credentials, and the link that logs in at boot."""
    text, chap = driver.login_record(lab), lab.storage.chap
    if chap and chap.mutual_userid and chap.mutual_password:
        mutual = {"username_in": chap.mutual_userid, "password_in": chap.mutual_password}
        lines = "".join(f"node.session.auth.{key} = {value}\n" for key, value in mutual.items())
        text = text.replace("# END RECORD", f"{lines}# END RECORD")
    return [
        File(driver.record_file(lab, family), text.encode(), mode=0o600),
        at_boot(driver.login_unit(family)),
    ]
