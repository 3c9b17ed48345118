"""The user's settings that apply when labctl runs pip: those that say how to reach the packages.

All others, such as `user`, `target`, `constraint` or `require-hashes`, are meant for the user's own projects.
The files and their order are those of "Configuration" in pip's documentation. `pip config list` would not do,
because it obeys `quiet`, and fails on an invalid setting.

The launcher imports this module before anything is installed, so it needs only the standard library.
"""

from __future__ import annotations

import configparser
import contextlib
import os
from collections.abc import Mapping
from pathlib import Path

INDEX = ("index-url", "extra-index-url", "no-index", "find-links", "keyring-provider")
NETWORK = ("proxy", "timeout", "retries", "resume-retries", "cache-dir", "no-cache-dir")
CERTIFICATES = ("cert", "client-cert", "trusted-host")
# Of the values of these two settings, only the one that selects the certificate store is kept.
CERTIFICATE_STORES = {"use-feature": "truststore", "use-deprecated": "legacy-certs"}
ALIASES = {"pypi-url": "index-url", "default-timeout": "timeout"}
GLOBAL_FILE = Path("/etc/pip.conf")


def pip_variables(environment: Mapping[str, str], venv: Path) -> dict[str, str]:
    """Return the variables to add to this environment, so that a pip in `venv` has only the kept settings."""
    of_environment = {
        name.removeprefix("PIP_"): value for name, value in environment.items() if name.startswith("PIP_")
    }
    # pip ignores an empty variable.
    variables = {f"PIP_{name}": "" for name in of_environment} | {"PIP_CONFIG_FILE": os.devnull}
    for source in (*_sections(_configuration_files(environment, venv)), of_environment):
        for key, value in source.items():
            setting = key.lower().replace("_", "-").removeprefix("--")
            setting = ALIASES.get(setting, setting)
            if kept := _kept_value(setting, value):
                variables[f"PIP_{setting.upper().replace('-', '_')}"] = kept
    return variables


def _kept_value(setting: str, value: str) -> str:
    if setting in (*INDEX, *NETWORK, *CERTIFICATES):
        return value
    store = CERTIFICATE_STORES.get(setting, "")
    return store if store in value.split() else ""


def _configuration_files(environment: Mapping[str, str], venv: Path) -> list[Path]:
    """Return pip's files. A later one overrides an earlier one."""
    named = environment.get("PIP_CONFIG_FILE")
    if named == os.devnull:
        return []
    directories = (environment.get("XDG_CONFIG_DIRS") or "/etc/xdg").split(":")
    of_system = [*(Path(directory, "pip/pip.conf") for directory in directories), GLOBAL_FILE]
    if named and os.access(named, os.F_OK):
        return [*of_system, venv / "pip.conf", Path(named)]
    of_caller = filter(None, environment.get("LABCTL_PIP_FILES", "").split(":"))  # before ./lab became root
    home = environment.get("HOME") or os.path.expanduser("~")  # noqa: PTH111 (Path.home() may raise)
    configuration = environment.get("XDG_CONFIG_HOME") or f"{home}/.config"
    of_user = [Path(home, ".pip/pip.conf"), Path(configuration, "pip/pip.conf")]
    return [*of_system, *map(Path, of_caller), *of_user, venv / "pip.conf"]


def _sections(paths: list[Path]) -> list[Mapping[str, str]]:
    """Return the sections that apply to `pip install`, in their order. A faulty line is skipped."""
    parser = configparser.RawConfigParser(strict=False)
    for path in paths:
        with contextlib.suppress(OSError, configparser.Error):
            parser.read_string(os.fsdecode(path.read_bytes()))
    return [parser[name] for name in ("global", "install") if name in parser]
