"""Gives a build the host's proxy, certificate authorities and mirror, without leaving them in the image.

podman passes the proxy variables to RUN steps, and stores them nowhere (podman-build(1), --http-proxy).
"""

from __future__ import annotations

import shlex
from pathlib import Path

from labctl.base import files
from labctl.host.authorities import host_authorities
from labctl.host.mirror import enterprise_linux_mirror, mirror_sources
from labctl.host.proxy import apt_proxy, host_proxy

LENT = "/run/labctl-host"  # where a build finds the host's settings; also in images/centos/family.sh
APT_CONF = "/etc/apt/apt.conf.d/99labctl-build"
BUNDLE = "ca.pem"


def proxy_environment() -> dict[str, str]:
    """Return the proxy variables for podman, which uses them for pulls as well as for builds."""
    proxy = host_proxy()
    return proxy.environment() if proxy and not proxy.only_packages else {}


def apt_environment() -> dict[str, str]:
    """Return the proxy variables for mmdebstrap.

    Its option --aptopt is not used, because it would write the proxy and its password into the image.
    """
    proxy = apt_proxy() or host_proxy()
    return proxy.environment() if proxy else {}


def build_options(directory: Path, suite: str, *, mirrors: bool = True) -> list[str]:
    """Return the options of `podman build` that mount the host's network settings into the build.

    directory: a private directory, to which the settings are written.
    suite: the Debian suite; "" for a family that uses dnf.
    mirrors: also pass on the user's mirrors, which serve only Debian and the families with dnf.
    """
    # The build sees this directory at the path LENT. It starts with the host's CA bundle, if one is needed.
    mounted = _create_settings_directory(directory)
    uses_apt = bool(suite)
    apt_settings = _apt_ca_settings(mounted)
    if uses_apt:
        apt_settings += _apt_proxy_settings()
    if mirrors and uses_apt and (sources := mirror_sources(suite)):
        # apt then uses only the user's mirrors; "-" disables the image's sources.list.d.
        files.write(mounted / "sources.list", "\n".join(sources) + "\n")
        apt_settings += [f'Dir::Etc::SourceList "{LENT}/sources.list";', 'Dir::Etc::SourceParts "-";']
    if mirrors and not uses_apt and (url := enterprise_linux_mirror()):
        files.write(mounted / "mirror", f"{url}\n")  # the family's family.sh passes it on to dnf
    options = []
    has_files_to_mount = any(mounted.iterdir())
    if has_files_to_mount:
        options += ["--volume", f"{mounted}:{LENT}:ro"]
    if uses_apt and apt_settings:
        files.write(directory / "apt.conf", "\n".join(apt_settings) + "\n", mode=0o600)
        options += ["--volume", f"{directory}/apt.conf:{APT_CONF}:ro"]
    return options


def _apt_proxy_settings() -> list[str]:
    """Return the lines of apt.conf(5) that select the proxy of the host's apt, if it has one."""
    proxy = apt_proxy()
    if not proxy:
        return []
    urls = {"http": proxy.http, "https": proxy.https}
    settings = [f'Acquire::{scheme}::Proxy "{url}";' for scheme, url in urls.items() if url]
    for server in filter(None, proxy.bypass.split(",")):
        settings += [f'Acquire::{scheme}::Proxy::{server} "DIRECT";' for scheme in urls]
    return settings


def around_hooks(directory: Path, hooks: list[str]) -> list[str]:
    """Return mmdebstrap's hooks, wrapped in further hooks that make apt trust the host's CA bundle.

    This applies both to mmdebstrap's own (outer) apt and to the inner one, in the new root file system.
    directory: a private directory, to which the bundle is written.
    """
    ca_directory = _create_settings_directory(directory)
    inner_settings = _apt_ca_settings(ca_directory)
    if not inner_settings:  # the host needs no CA bundle of its own
        return hooks
    # apt ignores SSL_CERT_FILE. mmdebstrap(1) removes this configuration at the end.
    outer_setting = shlex.quote(f'Acquire::https::CaInfo "{ca_directory / BUNDLE}";')
    setup = f'--setup-hook=echo {outer_setting} >>"$MMDEBSTRAP_APT_CONFIG"'
    if not hooks:
        return [setup]
    # `hooks` run apt in the new root file system ($1), so it has the CA bundle only while they run.
    source, inner_setting = shlex.quote(str(ca_directory)), shlex.quote(inner_settings[0])
    install = f'cp -r {source} "$1{LENT}" && echo {inner_setting} >"$1{APT_CONF}"'
    remove = f'rm -r "$1{LENT}" "$1{APT_CONF}"'
    return [setup, f"--customize-hook={install}", *hooks, f"--customize-hook={remove}"]


def _create_settings_directory(directory: Path) -> Path:
    """Create the directory to mount into the build, with the host's CA bundle if one is needed.

    apt downloads as an unprivileged user, so everyone may read it.
    """
    mounted = directory / "host"
    mounted.mkdir()
    mounted.chmod(0o755)
    if authorities := host_authorities():
        (mounted / BUNDLE).write_text(authorities.bundle)
        (mounted / BUNDLE).chmod(0o644)
    return mounted


def _apt_ca_settings(lent: Path) -> list[str]:
    """Return the apt setting that selects the host's CA bundle, if the directory has one."""
    return [f'Acquire::https::CaInfo "{LENT}/{BUNDLE}";'] if (lent / BUNDLE).exists() else []
