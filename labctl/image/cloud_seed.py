"""Builds cloud-init's NoCloud seed, which gives a cloud image labctl's files at its first boot.

The seed is a CD image with the label cidata (https://docs.cloud-init.io, "NoCloud"). Its user-data, a script,
unpacks the archive next to it and runs images/vm/prepare/prepare. The proxy settings are in a file of their
own, because the user-data is part of a prepared disk's identity.
"""

from __future__ import annotations

import io
import shlex
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path

import pycdlib

from labctl.image.inputs import below, family_files, put, read_files, stage
from labctl.image.vm import stage_additions
from labctl.labfile.family import Family, families, load_family

LABEL = "cidata"
OUT_SERIAL = "labctl-out"  # the disk that the guest writes its kernel to
# Like a node, the guest knows only the relay to the host's proxy, which takes one request per connection.
_PROXIES = """\
export http_proxy={url} https_proxy={url} no_proxy=localhost,127.0.0.1
export HTTP_PROXY=$http_proxy HTTPS_PROXY=$https_proxy NO_PROXY=$no_proxy
export APT_CONFIG=/run/labctl-apt.conf
echo 'Acquire::http::Pipeline-Depth "0";' >"$APT_CONFIG"
"""
# user_data() fills in the placeholders.
_USER_DATA = """\
#!/bin/sh
# Runs once; see labctl's images/vm/prepare/prepare.
exec > /dev/ttyS0 2>&1 < /dev/null
word={word}
ended() {{
    rc=$?
    trap - EXIT
    [ "$rc" -eq 0 ] && echo "$word ok" || echo "$word failed $rc"
    sync
    systemctl --no-block poweroff
    exit "$rc"
}}
trap ended EXIT
set -eu
export LC_ALL=C.UTF-8 HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin
echo "$word began"
seed=/run/labctl-seed folder=/run/labctl-prepare
mkdir -p "$seed" "$folder" /usr/lib/labctl
mount -o ro LABEL={label} "$seed"
. "$seed/proxies"
tar -xf "$seed/labctl.tar" -C "$folder"
tar -xf "$seed/iscsi.tar" -C /usr/lib/labctl
umount "$seed"
sh "$folder/prepare" "$folder" "$word" /dev/disk/by-id/virtio-{out} {family}
"""


def word(nonce: str) -> str:
    """The prefix of the console lines that are addressed to labctl."""
    return f"labctl-prepare-{nonce}"


def user_data(nonce: str, family: str) -> str:
    """Return the script that cloud-init runs. family: the requested family, or "auto"."""
    return _USER_DATA.format(word=word(nonce), label=LABEL, out=OUT_SERIAL, family=shlex.quote(family))


def seed(archive: bytes, bundle: bytes, nonce: str, family: str, proxy_url: str = "") -> bytes:
    """Return the CD image (cloud-init's NoCloud seed) that makes a cloud image run labctl's setup script.

    archive, bundle: tar archives of labctl's setup files, and of the user-space iSCSI programs.
    nonce: a random string that marks the script's reports on the console.
    proxy_url: the guest's HTTP proxy, if any.
    """
    return _cd_image(
        {
            "user-data": user_data(nonce, family).encode(),
            "proxies": (_PROXIES.format(url=shlex.quote(proxy_url)) if proxy_url else "# none\n").encode(),
            "meta-data": f"instance-id: {word(nonce)}\nlocal-hostname: labctl\n".encode(),
            "labctl.tar": archive,
            "iscsi.tar": bundle,
        },
    )


def _cd_image(files: Mapping[str, bytes]) -> bytes:
    """An ISO 9660 image with Joliet and Rock Ridge names, as `genisoimage -joliet -rock` writes a seed."""
    image = pycdlib.PyCdlib()
    image.new(vol_ident=LABEL, joliet=3, rock_ridge="1.09")
    for number, (name, content) in enumerate(files.items()):
        # Plain ISO 9660 names can have neither lowercase letters nor hyphens.
        image.add_fp(
            io.BytesIO(content), len(content), f"/FILE{number}.;1", rr_name=name, joliet_path=f"/{name}"
        )
    output = io.BytesIO()
    image.write_fp(output)
    image.close()
    return output.getvalue()


def payload(source: Path) -> bytes:
    """Return the files that set up a cloud image as a node, as a reproducible tar archive.

    It has the package lists and scripts of all distribution families, because only the guest can tell which
    one it is.
    """
    images = source / "images"
    with tempfile.TemporaryDirectory(prefix="labctl-seed-") as name:
        folder = Path(name)
        put((images / "vm/prepare/prepare").read_bytes(), folder / "prepare")
        put(releases().encode(), folder / "releases")
        for file in ("install", "finish", "layer", "container-masks.txt"):
            put((images / "common" / file).read_bytes(), folder / "common" / file)
        for family in families():
            _stage_family(load_family(family), folder / "families" / family, source)
        out = io.BytesIO()
        with tarfile.open(fileobj=out, mode="w", format=tarfile.GNU_FORMAT) as tar:
            for path in sorted(folder.rglob("*")):
                tar.add(path, str(path.relative_to(folder)), recursive=False, filter=_without_host_metadata)
        return out.getvalue()


def _stage_family(family: Family, folder: Path, source: Path) -> None:
    """Write the scripts, package lists and files that a cloud image of this family needs to `folder`."""
    files = family_files(
        source, family, "family.sh", "finish.sh", "packages", "vm/prepare.sh", "vm/packages.txt"
    )
    new_names = {"vm/prepare.sh": "prepare.sh", "vm/packages.txt": "packages/vm.txt"}
    stage({new_names.get(name, name): content for name, content in files.items()}, folder)
    # Files to install in the guest: node/ has those of every node, and vm/ those that only a VM needs.
    family_root_files = below(family_files(source, family, "root"), "root")
    stage(read_files(source / "images/node", ".") | family_root_files, folder / "node")
    stage_additions(source, family.name, folder / "vm")


def releases() -> str:
    """Return the table in which a cloud image looks up its family.

    Each line is "ID RELEASE FAMILY", with an ID from os-release(5). Parent families come first.
    """
    # A family has its own directory and those of its ancestors, so a parent has fewer.
    ordered = sorted(map(load_family, families()), key=lambda family: len(family.directories))
    lines = []
    for family in ordered:
        lines += [f"{os_id} {family.release} {family.name}\n" for os_id in family.os_ids]
    return "".join(lines)


def _without_host_metadata(member: tarfile.TarInfo) -> tarfile.TarInfo:
    """Remove the owner, time and directory mode that would differ between hosts."""
    member.uid = member.gid = member.mtime = 0
    member.uname = member.gname = ""
    if member.isdir():
        member.mode = 0o755
    return member
