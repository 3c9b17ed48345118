"""Talks to a class's gateway as its pages do."""

from __future__ import annotations

import datetime as dt
import socket
from urllib.parse import urlsplit

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from labctl.wait import wait_until
from tests.rig.web import Client


class PageClient(Client):
    """Paths are relative to the link's page."""

    def address(self, path, scheme="http"):
        root = f"{scheme}://127.0.0.1:{self.port}"
        return root + urlsplit(self.url).path.rstrip("/") + super().address(path, scheme).removeprefix(root)

    def act(self, **action):
        """Run a teacher's action, and return its job when it has ended."""
        assert self.request("POST", "/api/actions", json=action).status_code == 202

        def ended():
            job = self.get("/api/status")["job"]
            return None if job["waiting"] else job

        return wait_until("the teacher's action", ended, timeout=900, every=0.5)


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def certificate_for(host, directory):
    """The paths of a self-signed certificate and its key."""
    key, now = ec.generate_private_key(ec.SECP256R1()), dt.datetime.now(dt.UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, host)])
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + dt.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem, paths = serialization.Encoding.PEM, (directory / "certificate.pem", directory / "key.pem")
    paths[0].write_bytes(certificate.public_bytes(pem))
    paths[1].write_bytes(
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )
    return paths
