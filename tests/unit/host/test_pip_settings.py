"""The settings of pip that labctl keeps."""

import os
import sys
import zipfile

import pytest

from labctl.base.run import run
from labctl.host import pip_settings
from labctl.host.pip_settings import pip_variables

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


@pytest.mark.parametrize("source", ["variables", "file"])
def test_the_real_pip_installs_into_the_environment_from_the_users_index(host, tmp_path, source):
    with zipfile.ZipFile(tmp_path / "one-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr("one.py", "")
        wheel.writestr("one-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: one\nVersion: 1\n")
        wheel.writestr("one-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
        wheel.writestr("one-1.dist-info/RECORD", "")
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
