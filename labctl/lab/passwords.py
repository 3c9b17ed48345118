"""The passwords and keys that a lab was given, so that they can be masked."""

from __future__ import annotations

import contextlib
import json

from labctl.base.password_forms import passwords_among
from labctl.base.paths import LabPaths
from labctl.lab.resolved import ResolvedLab
from labctl.nodes.cluster.passwords import IMAGE_PASSWORD

SECRET_KEYS = ("corosync_key", "pacemaker_key", "pcs_token", "ssh_private", "pcsd_key")


def variables_of(record: ResolvedLab) -> list[tuple[str, str]]:
    """Return the names and values of the lab file's variables, and of the nodes' environments."""
    of_nodes = (variable for node in record.lab.nodes for variable in node.extras.environment.items())
    return [*record.options.variables.items(), *of_nodes]


def configured_passwords(record: ResolvedLab) -> set[str]:
    """Return those of the accounts, BMCs and disks, and those in variables and the workload's commands."""
    lab = record.lab
    passwords = {*lab.credentials.model_dump().values(), lab.fencing.password}
    if chap := lab.storage.chap:
        passwords |= {chap.password, chap.mutual_password}
    passwords |= passwords_among(variables_of(record)) | lab.workload.passwords()
    return set(filter(None, passwords)) - {IMAGE_PASSWORD}  # the default is documented


def generated_keys(paths: LabPaths) -> set[str] | None:
    """Return the lab's keys and its token as they are stored; None if they cannot be read."""
    with contextlib.suppress(OSError, ValueError):
        stored = json.loads((paths.secrets / "secrets.json").read_text())
        return {stored[key] for key in SECRET_KEYS if key in stored}
    return None
