"""Issues the bearer tokens of a registry on 127.0.0.1 (CNCF Distribution, "Token Authentication").

It follows the rules of GitHub's registry: anyone may pull a public repository, and a wrong login or any other
repository is denied before the registry is asked.
"""

from __future__ import annotations

import base64
import contextlib
import json
import ssl
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

NAME = "tests"  # of the issuer and the service


class TokenServer(ThreadingHTTPServer):
    """public: the repositories that need no login.  login: a user and password with all rights."""

    def __init__(self, certificate: Path, key: Path, login: tuple[str, str]) -> None:
        super().__init__(("127.0.0.1", 0), _Request)
        self.certificate, self.key = certificate, key
        self.authorization = "Basic " + base64.b64encode(":".join(login).encode()).decode()
        self.public: set[str] = set()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)

    @contextlib.contextmanager
    def running(self) -> Iterator[dict[str, str]]:
        """Yields the registry's settings auth.token."""
        with self:
            threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
            realm = f"https://127.0.0.1:{self.server_port}/token"
            try:
                yield {
                    "realm": realm,
                    "service": NAME,
                    "issuer": NAME,
                    "rootcertbundle": str(self.certificate),
                }
            finally:
                self.shutdown()

    def token(self, actions: dict[str, list[str]]) -> str:
        """A JSON Web Token for these actions, by repository."""
        now = int(time.time())
        der = ssl.PEM_cert_to_DER_cert(self.certificate.read_text())
        header = {"typ": "JWT", "alg": "RS256", "x5c": [base64.b64encode(der).decode()]}
        access = [{"type": "repository", "name": name, "actions": actions[name]} for name in actions]
        claims = {"iss": NAME, "aud": NAME, "nbf": now - 60, "exp": now + 3600, "access": access}
        signed = ".".join(_encoded(json.dumps(part).encode()) for part in (header, claims))
        key = serialization.load_pem_private_key(
            self.key.read_bytes(), None, unsafe_skip_rsa_key_validation=True
        )
        assert isinstance(key, rsa.RSAPrivateKey)
        return f"{signed}.{_encoded(key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))}"


class _Request(BaseHTTPRequestHandler):
    server: TokenServer

    def do_GET(self) -> None:
        scopes = (scope.split(":") for scope in parse_qs(urlsplit(self.path).query).get("scope", []))
        actions = {name: wanted.split(",") for _, name, wanted in scopes}
        if login := self.headers["Authorization"]:
            is_allowed = login == self.server.authorization
        else:
            is_allowed = all(name in self.server.public and actions[name] == ["pull"] for name in actions)
        denial = {"errors": [{"code": "DENIED", "message": "denied"}]}
        body = json.dumps({"token": self.server.token(actions)} if is_allowed else denial).encode()
        self.send_response(200 if is_allowed else 403)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Not among the test's output."""


def _encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")
