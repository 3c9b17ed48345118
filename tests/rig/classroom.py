"""Talks to a class's gateway as its pages do."""

from __future__ import annotations

import datetime as dt
import json
import shutil
import socket
from urllib.parse import urlsplit

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from labctl.base.paths import lab_paths, state_root, students_root
from labctl.base.wait import wait_until
from labctl.lab.up.options import UpOptions
from labctl.lab.up.request import UpRequest, asked_for
from labctl.nodes.engine.hypervisors import hypervisor_of
from tests.rig.web import Client

EXERCISE, SECOND_EXERCISE = "own/file", "own/second"
OWN = {
    "id": EXERCISE,
    "title": {"en": "A file"},
    "aim": {"en": "Create a file."},
    "tasks": [{"en": "Create /root/done."}],
    "hints": [{"en": "touch"}],
    "nodes": ["node1"],
    "start": "fresh",
    "solution": [{"on": "node1", "run": "touch /root/done", "why": {"en": "It creates the file."}}],
    "checks": [
        {
            "id": "file",
            "type": "command",
            "task": 1,
            "run": "test -e /root/done",
            "look": "labctl exec node1 -- ls /root",
            "point": {"en": "it exists"},
        }
    ],
    "at_start": ["file"],
    "near_miss": [
        {"why": {"en": "no"}, "steps": [{"on": "node1", "run": "true"}], "fails": "file", "says": "it"}
    ],
    "slide": "none",
    "links": ["https://example.com/"],
}


def write_class(directory, roster, **settings):
    """The path of a class file, with the roster and the two exercises beside it."""
    (directory / "own").mkdir()
    (directory / "own" / "file.yaml").write_text(json.dumps(OWN))
    (directory / "own" / "second.yaml").write_text(json.dumps(OWN | {"id": SECOND_EXERCISE}))
    (directory / "roster.csv").write_bytes(roster)
    settings |= {"roster": "roster.csv", "courses": ["own"], "gateway": {"port": free_port()}}
    (directory / "class.yaml").write_text(json.dumps(settings))
    return directory / "class.yaml"


def forget(name):
    """Delete an ended class with its grades."""
    shutil.rmtree(state_root() / "classes" / name, ignore_errors=True)
    for path in students_root().glob(f"*{name}-*"):
        path.unlink()


def steps(result):
    """Each student's step and error code."""
    return [
        (student["step"], student["error"] and student["error"]["code"]) for student in result["students"]
    ]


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


def new_lab(context, name, **options):
    """The node count, family and storage driver with which `up` would create this lab."""
    with context.active():
        lab = asked_for(UpRequest(name, UpOptions(**options)), None, hypervisor_of(lab_paths(name))).lab
    return len(lab.nodes), lab.family, lab.storage.driver
