"""The settings of pip that labctl keeps."""

import base64
import os
import re
import ssl
import sys
import threading
import zipfile
from functools import partial
from http import HTTPStatus
from http.server import HTTPServer, SimpleHTTPRequestHandler

import pytest

from labctl.base.run import run
from labctl.host import pip_settings
from labctl.host.pip_settings import pip_files, pip_variables
from tests.rig.certificate import loopback_certificate

DISTURBING = {
    "user": "1",
    "target": "elsewhere",
    "prefix": "elsewhere",
    "root": "elsewhere",
    "require-hashes": "1",
    "constraint": "missing.txt",
    "requirement": "missing.txt",
    "no-binary": ":all:",
    "dry-run": "1",
    "python-version": "2.7",
    "use-feature": "unknown",
    "log": "/dev/null/log",
}


@pytest.fixture
def host(tmp_path, monkeypatch):
    """The environment of a host without any settings."""
    monkeypatch.setattr(pip_settings, "GLOBAL_FILE", tmp_path / "etc/pip.conf")
    return {"HOME": str(tmp_path / "home"), "XDG_CONFIG_DIRS": str(tmp_path / "xdg")}


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def write_wheel(directory, name):
    with zipfile.ZipFile(directory / f"{name}-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr(f"{name}.py", "")
        wheel.writestr(f"{name}-1.dist-info/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: 1\n")
        wheel.writestr(f"{name}-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
        wheel.writestr(f"{name}-1.dist-info/RECORD", "")


@pytest.mark.parametrize("source", ["variables", "file"])
def test_the_real_pip_installs_into_the_environment_from_the_users_index(host, tmp_path, source):
    write_wheel(tmp_path, "one")
    settings = DISTURBING | {"no-index": "1", "find-links": str(tmp_path)}
    user = {name: "" for name in os.environ if name.startswith(("PIP_", "XDG_CONFIG_HOME"))} | host
    if source == "file":
        lines = [f"{key} = {value}\n" for key, value in settings.items()]
        write(tmp_path / "home/.config/pip/pip.conf", "".join(["[global]\n", *lines]))
    else:
        user |= {f"PIP_{key.upper().replace('-', '_')}": value for key, value in settings.items()}
    venv = tmp_path / "venv"
    run([sys.executable, "-m", "venv", venv], timeout=240)
    install = [venv / "bin/python", "-m", "pip", "install", "one"]
    run(install, env=user | pip_variables(user, venv), cwd=tmp_path, timeout=240)
    assert list(venv.glob("lib/*/site-packages/one.py"))


def test_the_sources_have_pips_order(host, tmp_path):
    files = (
        "xdg/pip/pip.conf",
        "etc/pip.conf",
        "home/.pip/pip.conf",
        "home/.config/pip/pip.conf",
        "pip.conf",
    )
    for name in files:
        write(tmp_path / name, f"[global]\nindex_url = {name}\n")
        assert pip_variables(host, tmp_path)["PIP_INDEX_URL"] == name
    write(tmp_path / files[0], "[install]\nindex-url = of install\n[download]\nindex-url = other\n")
    assert pip_variables(host, tmp_path)["PIP_INDEX_URL"] == "of install"
    assert pip_variables(host | {"PIP_INDEX_URL": ""}, tmp_path)["PIP_INDEX_URL"] == "of install"
    assert pip_variables(host | {"PIP_PYPI_URL": "variable"}, tmp_path)["PIP_INDEX_URL"] == "variable"


def test_a_named_file_replaces_the_users(host, tmp_path):
    write(tmp_path / "home/.pip/pip.conf", "[global]\nproxy = of the user\n")
    write(tmp_path / "named", "[global]\ncert = 50% a.pem\nuse-feature = fast-deps truststore\n")
    assert pip_variables(host | {"PIP_CONFIG_FILE": str(tmp_path / "named")}, tmp_path) == {
        "PIP_CONFIG_FILE": os.devnull,
        "PIP_CERT": "50% a.pem",
        "PIP_USE_FEATURE": "truststore",
    }
    assert "PIP_PROXY" not in pip_variables(host | {"PIP_CONFIG_FILE": os.devnull}, tmp_path)


def test_a_faulty_file_hides_no_other_setting(host, tmp_path):
    write(tmp_path / "etc/pip.conf", "no section\n")
    write(tmp_path / "home/.pip/pip.conf", "[global]\nproxy = kept\nno value\ncert = also kept\n")
    variables = pip_variables(host, tmp_path)
    assert (variables["PIP_PROXY"], variables["PIP_CERT"]) == ("kept", "also kept")


class CompanyIndex(SimpleHTTPRequestHandler):
    def do_GET(self):
        if self.headers["Authorization"] == f"Basic {base64.b64encode(b'kim:s3cret').decode()}":
            super().do_GET()
        else:
            self.send_error(HTTPStatus.UNAUTHORIZED)


@pytest.fixture
def company_index(tmp_path):
    """An index on loopback that has its own certificate, and requires a login."""
    (tmp_path / "index/one").mkdir(parents=True)
    write_wheel(tmp_path / "index/one", "one")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*loopback_certificate(tmp_path))
    with HTTPServer(("127.0.0.1", 0), partial(CompanyIndex, directory=tmp_path / "index")) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"https://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_the_real_pip_of_root_has_the_callers_certificate_login_and_wheels(host, tmp_path, company_index):
    home = tmp_path / "김 철수"
    settings = f"[global]\nindex-url = {company_index}\ncert = ~/corp.pem\nfind-links = ~/wheels\n"
    write(home / "pip.conf", settings)
    write(home / "corp.pem", (tmp_path / "loopback.crt").read_text())
    write(home / ".netrc", "machine 127.0.0.1 login kim password s3cret\n")
    (home / "wheels").mkdir()
    write_wheel(home / "wheels", "two")
    run([sys.executable, "-m", "venv", venv := tmp_path / "venv"], timeout=240)
    root = {name: "" for name in os.environ if re.search("^PIP_|^XDG_CONFIG_HOME|_CA_BUNDLE", name)} | host
    root |= {
        "LABCTL_PIP_HOME": str(home),
        "LABCTL_PIP_FILES": str(home / "pip.conf"),
        "no_proxy": "127.0.0.1",
    }
    install = [venv / "bin/python", "-m", "pip", "install", "--no-input", "one", "two"]
    run(install, env=root | pip_variables(root, venv), cwd=tmp_path, timeout=240)
    assert {file.name for file in venv.glob("lib/*/site-packages/???.py")} == {"one.py", "two.py"}
    assert pip_files(root, venv) == [str(home / "pip.conf"), str(home / ".netrc")]


def test_root_keeps_its_own_files_and_cache(host, tmp_path):
    write(tmp_path / "kim/.netrc", "machine other.test login kim password s3cret\n")
    (tmp_path / "kim/cache").mkdir()
    settings = {"PIP_INDEX_URL": "https://own.test", "PIP_CERT": "~/of-root.pem", "PIP_CACHE_DIR": "~/cache"}
    variables = pip_variables(host | settings | {"LABCTL_PIP_HOME": str(tmp_path / "kim")}, tmp_path)
    assert variables == settings | {"PIP_CONFIG_FILE": os.devnull}
