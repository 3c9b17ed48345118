"""TLS for labctl's own connections, with the same trust in every build of Python."""

from __future__ import annotations

import contextlib
import ssl
from pathlib import Path

# All authorities that the host trusts: update-ca-certificates(8) of Debian and SUSE, update-ca-trust(8) of
# Fedora and Arch.
BUNDLES = (
    "etc/ssl/certs/ca-certificates.crt",
    "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "etc/ssl/ca-bundle.pem",
)


def client_context(root: Path = Path("/")) -> ssl.SSLContext:
    """Return a context that verifies servers as the host's own programs do.

    conda's OpenSSL reads only its own bundle, which lacks the authorities that were added to the host.
    """
    context = ssl.create_default_context()
    # Since Python 3.13, the default also rejects the imperfect certificates that many company proxies
    # issue, and that curl and apt accept (the documentation of ssl.create_default_context).
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    for name in BUNDLES:
        with contextlib.suppress(OSError):  # each distribution has one of them
            context.load_verify_locations(root / name)
            break
    return context
