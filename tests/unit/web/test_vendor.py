"""Installing the page's libraries, from a registry that the test serves on loopback."""

from __future__ import annotations

import base64
import hashlib
import io
import tarfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from labctl.web import npm, vendor
from tests.rig.errors import raises_code


def tarball(content):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        member = tarfile.TarInfo("package/a.mjs")
        member.size = len(content)
        archive.addfile(member, io.BytesIO(content))
    return buffer.getvalue()


GOOD = tarball(b'import{h}from"preact"')
INTEGRITY = f"sha512-{base64.b64encode(hashlib.sha512(GOOD).digest()).decode()}"
PACKAGES = (vendor.Package("@scope/a", "1.0.0", INTEGRITY, {"a.js": "a.mjs"}),)


@pytest.fixture
def registry(monkeypatch):
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            server.asked.append((self.path, self.headers["Authorization"]))
            self.send_response(200 if server.content else 404)
            self.end_headers()
            self.wfile.write(server.content)

        def log_message(self, *_):
            pass

    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.asked, server.content, server.place = [], GOOD, f"//127.0.0.1:{server.server_port}/npm/"
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def test_a_package_is_downloaded_once_with_the_registrys_token(registry, tmp_path):
    config = {
        "@scope:registry": f"http:{registry.place}",
        f"{registry.place}:_authToken": "ours",
        "//example.test/a/longer/path/of/another/registry/:_authToken": "theirs",
    }
    for _ in range(2):
        directory = vendor.installed(tmp_path, config, packages=PACKAGES)
    assert (directory / "a.js").read_text() == 'import{h}from"./preact.js"'
    assert registry.asked == [("/npm/@scope/a/-/a-1.0.0.tgz", "Bearer ours")]
    assert list(tmp_path.iterdir()) == [directory]


@pytest.mark.parametrize(
    ("content", "code"),
    [(tarball(b"changed"), "web.checksum_mismatch"), (b"", "web.download_failed")],
    ids=["changed", "missing"],
)
def test_a_bad_download_leaves_nothing(registry, tmp_path, content, code):
    registry.content = content
    with raises_code(code):
        vendor.installed(tmp_path, {"registry": f"http:{registry.place}"}, packages=PACKAGES)
    assert list(tmp_path.iterdir()) == []


def test_variables_override_the_users_file(tmp_path, monkeypatch):
    monkeypatch.setattr(npm, "GLOBAL_FILES", ())
    (tmp_path / ".npmrc").write_text('; a=b\nregistry=file\nhttps-proxy = "${PROXY}/x"\n')
    found = npm.settings([tmp_path / "missing", tmp_path], {"NPM_CONFIG_REGISTRY": "variable", "PROXY": "p"})
    assert found == {"registry": "variable", "https-proxy": "p/x"}
