"""The host users who may access a lab: root, and the user who ran labctl through sudo or similar."""

from __future__ import annotations

import os
import pwd
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from labctl.base.context import current

NOBODY: Final = 2**32 - 1  # a login id that was never set, pam_loginuid(8)
LOGIN: Final = Path("/proc/self/loginuid")
PASSED_PREFIX: Final = "LABCTL_CALLER_"


def callers() -> list[int]:
    """User ids: root's, and that of the user who called sudo, doas, pkexec or su."""
    owner = current().owner
    return sorted({0, *(_became_root(os.environ, LOGIN) if owner is None else [owner])})


def caller(environment: Mapping[str, str] = os.environ, *, login: Path = LOGIN) -> int:
    """The id of the user who called it, whoever they became for that."""
    if (owner := current().owner) is not None:
        return owner
    return next((uid for uid in _became_root(environment, login) if uid), 0)


def caller_account() -> pwd.struct_passwd | None:
    """The account of that user; None for root, and for an id without an account."""
    try:
        return pwd.getpwuid(uid) if (uid := caller()) else None
    except KeyError:
        return None


def _became_root(environment: Mapping[str, str], login: Path) -> list[int]:
    """User ids, the latest change first."""
    found = [environment.get("SUDO_UID"), environment.get("PKEXEC_UID")]
    if (name := environment.get("DOAS_USER")) and name in {account.pw_name for account in pwd.getpwall()}:
        found.append(str(pwd.getpwnam(name).pw_uid))
    if login.exists():
        found.append(login.read_text().strip())
    return [int(uid) for uid in found if uid and uid.isdecimal() and int(uid) != NOBODY]


def caller_environment(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the environment with the caller's variables under their original names.

    sudo drops the user's variables, and ./lab removes Python's. It passes the needed ones with a prefix.
    """
    passed = {name: value for name, value in environment.items() if name.startswith(PASSED_PREFIX)}
    return {**environment, **{name.removeprefix(PASSED_PREFIX): value for name, value in passed.items()}}
