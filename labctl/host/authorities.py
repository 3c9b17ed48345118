"""The certificate authorities that were added to the host, such as a company's."""

from __future__ import annotations

import base64
import os
import re
from dataclasses import dataclass
from pathlib import Path

from labctl.base import files
from labctl.base.tls import BUNDLES

# Where administrators add them: update-ca-certificates(8) of Debian and SUSE, update-ca-trust(8) of Fedora
# and Arch.
ANCHORS = (
    "usr/local/share/ca-certificates/**/*.crt",
    "etc/pki/ca-trust/source/anchors/*",
    "etc/pki/trust/anchors/*",
    "etc/ca-certificates/trust-source/anchors/*",
)
# Only these blocks are taken, because a file may also hold a private key.
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----")


@dataclass(frozen=True)
class HostAuthorities:
    """Both in PEM. added: those that the distribution does not ship.  bundle: all that the host trusts."""

    added: str
    bundle: str


def host_authorities(root: Path = Path("/")) -> HostAuthorities | None:
    """None if the host trusts only its distribution's authorities."""
    anchors = [path for pattern in ANCHORS for path in sorted(root.glob(pattern))]
    named = os.environ.get("SSL_CERT_FILE")
    if not anchors and not named:
        return None
    bundle = next(filter(None, (_certificates(root / name) for name in BUNDLES)), [])
    added = [certificate for path in anchors for certificate in _certificates(path)]
    if named:
        added += sorted(set(_certificates(Path(named))).difference(bundle))
    return HostAuthorities(_pem(added), _pem([*bundle, *added])) if added else None


def _certificates(path: Path) -> list[str]:
    """A file's certificates, each as one line of base64."""
    text = files.read(path)
    if text.startswith("0") and "-----BEGIN" not in text and (der := path.read_bytes())[1:2] == b"\x82":
        return [base64.b64encode(der).decode()]  # a long ASN.1 sequence; update-ca-trust accepts DER
    return ["".join(body.split()) for body in _CERTIFICATE.findall(text)]


def _pem(certificates: list[str]) -> str:
    lines = []
    for body in dict.fromkeys(certificates):
        wrapped = (body[start : start + 64] for start in range(0, len(body), 64))
        lines += ["-----BEGIN CERTIFICATE-----", *wrapped, "-----END CERTIFICATE-----"]
    return "".join(f"{line}\n" for line in lines)
