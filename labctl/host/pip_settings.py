"""The user's settings that apply when labctl runs pip: those that say how to reach the packages.

All others, such as `user`, `target`, `constraint` or `require-hashes`, are meant for the user's own projects.
The files and their order are those of "Configuration" in pip's documentation. `pip config list` would not do,
because it obeys `quiet`, and fails on an invalid setting.

The launcher imports this module before anything is installed, so it needs only the standard library.
"""

from __future__ import annotations

import configparser
import contextlib
import netrc
import os
from collections.abc import Mapping
from pathlib import Path
from urllib.parse import urlsplit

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
    if home := environment.get("LABCTL_PIP_HOME"):  # the caller's, before ./lab became root
        variables |= _with_files_of_caller({**environment, **variables}, Path(home))
    return variables


def pip_files(environment: Mapping[str, str], venv: Path) -> list[str]:
    """Return the files from which a pip in `venv` gets settings or a login, to name them after a failure."""
    logins = {**environment, **pip_variables(environment, venv)}.get(
        "NETRC"
    ) or f"{_home(environment)}/.netrc"
    files = [*map(str, _configuration_files(environment, venv)), logins]
    return [file for file in dict.fromkeys(files) if os.access(file, os.R_OK)]


def _with_files_of_caller(variables: Mapping[str, str], home: Path) -> dict[str, str]:
    """Return the variables that lead root's pip to the files in the caller's home directory.

    pip expands ~ and finds .netrc by root's HOME. That stays so for a file that the caller does not have.
    """

    def of_caller(path: str) -> Path | None:
        return home / path[2:] if path.startswith("~/") and os.access(home / path[2:], os.R_OK) else None

    changed = {}
    for name in ("PIP_CERT", "PIP_CLIENT_CERT", "NETRC"):
        if file := of_caller(variables.get(name, "")):
            changed[name] = str(file)
    if links := variables.get("PIP_FIND_LINKS", "").split():  # a URI, because the home may contain spaces
        expanded = (file.absolute().as_uri() if (file := of_caller(link)) else link for link in links)
        changed["PIP_FIND_LINKS"] = " ".join(expanded)
    indexes = " ".join(variables.get(f"PIP_{name}", "") for name in ("INDEX_URL", "EXTRA_INDEX_URL"))
    if not variables.get("NETRC") and _has_login(home / ".netrc", [*indexes.split(), *links]):
        changed["NETRC"] = str(home / ".netrc")
    return changed


def _has_login(file: Path, urls: list[str]) -> bool:
    """Whether a .netrc has a login for one of these URLs ("Authentication" in pip's documentation)."""
    with contextlib.suppress(OSError, ValueError, netrc.NetrcParseError):  # pip ignores a faulty file, too
        logins = netrc.netrc(file)
        return any(logins.authenticators(urlsplit(url).hostname or "") for url in urls)
    return False


def _home(environment: Mapping[str, str]) -> str:
    return environment.get("HOME") or os.path.expanduser("~")  # noqa: PTH111 (Path.home() may raise)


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
    home = _home(environment)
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
