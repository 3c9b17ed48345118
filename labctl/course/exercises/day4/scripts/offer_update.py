"""Installs version 1.0 of a small package, and offers 1.1 from a repository on the node itself.

The argument is the package's name. The package has one file, /usr/share/NAME/version. Each boot copies it to
/run/NAME, so that an update takes effect only after a reboot, as a kernel's does.

The distribution's repositories are hidden, because an update of the whole system would need a mirror.
"""

import gzip
import hashlib
import shutil
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

NAME = sys.argv[1]
INSTALLED, OFFERED = "1.0", "1.1"
SUMMARY = "A package for practising updates"
DIRECTORY = f"/usr/share/{NAME}"
REPOSITORY = Path("/srv/updates")
FILE_MODE = 0o100644

# The types of a header's entries, and the code of an algorithm, in rpm's format.
INT16, INT32, STRING, BINARY, STRINGS, TRANSLATED = 3, 4, 6, 7, 8, 9
SHA256 = 8
HEADER_MAGIC, LEAD_MAGIC = b"\x8e\xad\xe8\x01", b"\xed\xab\xee\xdb"
ENTRY_BYTES = 16  # four integers: the tag, the type, the value's offset, and the number of values
HEADER_REGION, SIGNATURE_REGION, SIGNATURE_SHA256, SIGNATURE_SIZE = 63, 62, 273, 1000  # tags

RELEASE = "Date: Thu, 01 Jan 2026 00:00:00 UTC\nSHA256:\n {digest} {size} Packages\n"
PRIMARY = """\
<?xml version="1.0" encoding="UTF-8"?>
<metadata xmlns="http://linux.duke.edu/metadata/common" xmlns:rpm="http://linux.duke.edu/metadata/rpm" packages="1">
<package type="rpm">
<name>{name}</name><arch>noarch</arch><version epoch="0" ver="{version}" rel="1"/>
<checksum type="sha256" pkgid="YES">{digest}</checksum>
<summary>{summary}</summary><description>{summary}</description>
<size package="{size}" installed="4" archive="4"/><location href="{file}"/>
<format><rpm:provides><rpm:entry name="{name}" flags="EQ" epoch="0" ver="{version}" rel="1"/></rpm:provides></format>
</package>
</metadata>
"""  # noqa: E501
REPOMD = """\
<?xml version="1.0" encoding="UTF-8"?>
<repomd xmlns="http://linux.duke.edu/metadata/repo">
<data type="primary">
<checksum type="sha256">{digest}</checksum><location href="repodata/primary.xml.gz"/>
</data>
</repomd>
"""


def write(path, content):
    path = Path(path)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)


def run(*argv):
    subprocess.run(argv, check=True, timeout=100)


def sha256(content):
    return hashlib.sha256(content).hexdigest()


def deb_control(version):
    return (
        f"Package: {NAME}\nVersion: {version}\nArchitecture: all\n"
        f"Maintainer: labctl <root@localhost>\nDescription: {SUMMARY}\n"
    )


def build_deb(version):
    package = REPOSITORY / f"{NAME}_{version}_all.deb"
    with tempfile.TemporaryDirectory() as tree:
        Path(tree).chmod(0o755)
        write(f"{tree}/DEBIAN/control", deb_control(version))
        write(f"{tree}{DIRECTORY}/version", f"{version}\n")
        run("dpkg-deb", "-Zgzip", "--build", tree, package)
    return package


def offer_with_apt():
    run("dpkg", "--install", build_deb(INSTALLED))
    update = build_deb(OFFERED)
    name, content = update.name, update.read_bytes()
    index = deb_control(OFFERED) + f"Filename: ./{name}\nSize: {len(content)}\nSHA256: {sha256(content)}\n"
    write(REPOSITORY / "Packages", index)
    # Without this file, apt reports an error for each compressed form of the index that it cannot find.
    write(REPOSITORY / "Release", RELEASE.format(digest=sha256(index.encode()), size=len(index)))
    write("/etc/apt/updates.list", f"deb [trusted=yes] file:{REPOSITORY} ./\n")
    write("/etc/apt/apt.conf.d/99updates", 'Dir::Etc { sourcelist "updates.list"; sourceparts "-"; };\n')


def rpm_header(region, entries):
    """Encode a header of an RPM file: an index of its entries, followed by the store of their values.

    region: the tag of the first entry, which encloses the others.  entries: each a tag, a type and a value.
    """
    index, store = b"", b""
    for tag, kind, value in entries:
        if kind == BINARY:
            encoded, count = value, len(value)
        elif kind in (INT16, INT32):
            encoded, count = struct.pack(">H" if kind == INT16 else ">I", value), 1
            store += bytes(-len(store) % len(encoded))  # an integer is aligned to its size
        else:
            encoded, count = value.encode() + b"\0", 1
        index += struct.pack(">4i", tag, kind, len(store), count)
        store += encoded
    total = len(entries) + 1
    # The region's value is a further entry, whose negative offset gives the size of the enclosed index.
    index = struct.pack(">4i", region, BINARY, len(store), ENTRY_BYTES) + index
    store += struct.pack(">4i", region, BINARY, -ENTRY_BYTES * total, ENTRY_BYTES)
    return HEADER_MAGIC + struct.pack(">3i", 0, total, len(store)) + index + store


def cpio_member(name, mode, content):
    """Encode a file in the format "newc" of cpio(5)."""
    fields = (1, mode, 0, 0, 1, 0, len(content), 0, 0, 0, 0, len(name) + 1, 0)
    head = ("070701" + "".join(f"{field:08x}" for field in fields) + name + "\0").encode()
    return head + bytes(-len(head) % 4) + content + bytes(-len(content) % 4)


def build_rpm(version):
    """Write the package in rpm's format 4, because the nodes have no rpmbuild. The tags are in rpmtag.h."""
    content = f"{version}\n".encode()
    archive = cpio_member(f".{DIRECTORY}/version", FILE_MODE, content) + cpio_member("TRAILER!!!", 0, b"")
    payload = gzip.compress(archive)
    full_name = f"{NAME}-{version}-1"
    entries = [
        (100, STRINGS, "C"),  # HEADERI18NTABLE
        (1000, STRING, NAME),
        (1001, STRING, version),
        (1002, STRING, "1"),  # RELEASE
        (1004, TRANSLATED, SUMMARY),
        (1005, TRANSLATED, SUMMARY),  # DESCRIPTION
        (1009, INT32, len(content)),  # SIZE
        (1021, STRING, "linux"),
        (1022, STRING, "noarch"),
        (1028, INT32, len(content)),  # FILESIZES
        (1030, INT16, FILE_MODE),
        (1033, INT16, 0),  # FILERDEVS
        (1034, INT32, 0),  # FILEMTIMES
        (1035, STRINGS, sha256(content)),  # FILEDIGESTS
        (1036, STRINGS, ""),  # FILELINKTOS
        (1037, INT32, 0),  # FILEFLAGS
        (1039, STRINGS, "root"),  # FILEUSERNAME
        (1040, STRINGS, "root"),  # FILEGROUPNAME
        (1044, STRING, f"{full_name}.src.rpm"),  # SOURCERPM, which marks a binary package
        (1047, STRINGS, NAME),  # PROVIDENAME
        (1095, INT32, 1),  # FILEDEVICES
        (1096, INT32, 1),  # FILEINODES
        (1097, STRINGS, ""),  # FILELANGS
        (1112, INT32, 8),  # PROVIDEFLAGS: equal
        (1113, STRINGS, f"{version}-1"),  # PROVIDEVERSION
        (1116, INT32, 0),  # DIRINDEXES
        (1117, STRINGS, "version"),  # BASENAMES
        (1118, STRINGS, f"{DIRECTORY}/"),  # DIRNAMES
        (1124, STRING, "cpio"),  # PAYLOADFORMAT
        (1125, STRING, "gzip"),  # PAYLOADCOMPRESSOR
        (5011, INT32, SHA256),  # FILEDIGESTALGO
        (5092, STRINGS, sha256(payload)),  # PAYLOADDIGEST
        (5093, INT32, SHA256),  # PAYLOADDIGESTALGO
    ]
    header = rpm_header(HEADER_REGION, entries)
    checks = [(SIGNATURE_SHA256, STRING, sha256(header)), (SIGNATURE_SIZE, INT32, len(header) + len(payload))]
    signature = rpm_header(SIGNATURE_REGION, checks)
    # The file's first block: version 3.0, a binary package, any architecture, its name, Linux, a signature.
    lead = struct.pack(">4sBBhh66shh16x", LEAD_MAGIC, 3, 0, 0, 0, full_name.encode(), 1, 5)
    package = REPOSITORY / f"{full_name}.noarch.rpm"
    write(package, lead + signature + bytes(-len(signature) % 8) + header + payload)
    return package


def offer_with_dnf():
    run("rpm", "--install", build_rpm(INSTALLED))
    update = build_rpm(OFFERED)
    content = update.read_bytes()
    primary = PRIMARY.format(
        name=NAME,
        version=OFFERED,
        summary=SUMMARY,
        file=update.name,
        digest=sha256(content),
        size=len(content),
    )
    compressed = gzip.compress(primary.encode())
    write(REPOSITORY / "repodata/primary.xml.gz", compressed)
    write(REPOSITORY / "repodata/repomd.xml", REPOMD.format(digest=sha256(compressed)))
    definition = f"[updates]\nname=Updates\nbaseurl=file://{REPOSITORY}\ngpgcheck=0\n"
    write("/etc/dnf/updates.repos.d/updates.repo", definition)
    settings = Path("/etc/dnf/dnf.conf")
    write(settings, settings.read_text().replace("[main]", "[main]\nreposdir=/etc/dnf/updates.repos.d"))


REPOSITORY.mkdir(parents=True, exist_ok=True)
if shutil.which("dnf"):
    offer_with_dnf()
else:
    offer_with_apt()
rules = f"/etc/tmpfiles.d/{NAME}.conf"
write(rules, f"C /run/{NAME} - - - - {DIRECTORY}\n")
run("systemd-tmpfiles", "--create", rules)
