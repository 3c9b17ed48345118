"""A certificate for the tests' servers on 127.0.0.1. It is its own authority."""

from __future__ import annotations

from pathlib import Path

from labctl.base.run import run


def loopback_certificate(directory: Path) -> tuple[Path, Path]:
    """Create the certificate and its RSA key, as PEM files."""
    certificate, key = directory / "loopback.crt", directory / "loopback.key"
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2"]
    names = ["-subj", "/CN=tests", "-addext", "subjectAltName=IP:127.0.0.1"]
    run([*request, *names, "-keyout", key, "-out", certificate], timeout=120)
    return certificate, key
