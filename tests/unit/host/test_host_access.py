"""The host's proxy, certificate authorities and mirror, and how a build borrows them."""

import shutil
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from labctl.base.errors import UsageError
from labctl.bubble.proxy import RelaySettings
from labctl.host import proxy
from labctl.host.authorities import host_authorities
from labctl.host.mirror import EL_VARIABLE, VARIABLE, enterprise_linux_mirror, mirror_sources
from labctl.host.proxy import HostProxy, host_proxy
from labctl.host.search_domains import search_domains
from labctl.image import host_access

WITH_LOGIN = "http://kim:s3cret@proxy.test:3128"


@pytest.fixture(autouse=True)
def plain_host(tmp_path, monkeypatch):
    monkeypatch.setattr(proxy, "APT_DIRECTORY", tmp_path)
    monkeypatch.setattr(proxy, "DNF_CONF", tmp_path / "dnf.conf")
    for name in ("APT_CONFIG", "SSL_CERT_FILE", VARIABLE, EL_VARIABLE):
        monkeypatch.delenv(name, raising=False)


@pytest.mark.parametrize(
    ("environment", "expected"),
    [
        ({}, None),
        ({"ALL_PROXY": "socks5://proxy.test"}, None),
        ({"HTTPS_PROXY": "proxy.test:8080", "NO_PROXY": "a"}, HostProxy("", "http://proxy.test:8080", "a")),
        ({"all_proxy": WITH_LOGIN}, HostProxy(WITH_LOGIN, WITH_LOGIN)),
    ],
)
def test_the_proxy_of_the_environment(environment, expected):
    assert host_proxy(environment) == expected
    assert "s3cret" not in repr(expected)


def test_without_variables_dnfs_proxy_counts():
    proxy.DNF_CONF.write_text("[main]\nproxy=http://proxy.test\nproxy_username=kim\nproxy_password=a@%\n")
    assert host_proxy({}).https == "http://kim:a%40%25@proxy.test"


@pytest.mark.skipif(not shutil.which("apt-config"), reason="this host has no apt")
def test_a_build_gets_apts_proxy_in_a_private_file(tmp_path, monkeypatch):
    settings = tmp_path / "named.conf"
    settings.write_text(f'Acquire::http::Proxy "{WITH_LOGIN}"; Acquire::http::Proxy::near.test "DIRECT";')
    monkeypatch.setenv("APT_CONFIG", str(settings))
    assert host_proxy({}) == HostProxy(WITH_LOGIN, "", "near.test", only_packages=True)
    options = host_access.build_options(tmp_path, "bookworm")
    mounted = Path(options[-1].partition(":")[0])
    assert "s3cret" not in " ".join(options)
    assert WITH_LOGIN in mounted.read_text()
    assert mounted.stat().st_mode & 0o077 == 0


@pytest.mark.parametrize(
    ("host", "proxied"),
    [
        ("example.org", True),
        ("192.0.2.1", True),
        ("notcorp.test", True),
        ("wiki.corp.test:81", False),
        ("10.1.2.3", False),
        ("192.168.122.200", False),
        ("node1", False),
    ],
)
def test_the_relay_spares_the_proxy_the_labs_traffic_and_the_hosts_exceptions(host, proxied):
    settings = RelaySettings(HostProxy(WITH_LOGIN, "", ".corp.test, 10.0.0.0/8"), ["192.168.122.0/24"], [])
    assert bool(settings.upstream(urlsplit(f"http://{host}/"))) is proxied


@pytest.mark.parametrize(
    ("text", "domains"),
    [
        ("nameserver 127.0.0.53\nsearch .\n", []),
        ("domain old.test\nsearch a.test\tb.test. # c.test\r\n#search d.test\n", ["a.test", "b.test."]),
        ("search a.test\ndomain b.test\n", ["b.test"]),
        ("search it's.test $(id) a.test\n", ["a.test"]),
    ],
)
def test_search_domains(tmp_path, text, domains):
    (tmp_path / "resolv.conf").write_text(text)
    assert search_domains(tmp_path / "resolv.conf") == domains


def block(body, kind="CERTIFICATE"):
    return f"-----BEGIN {kind}-----\n{body}\n-----END {kind}-----\n"


def test_only_the_certificates_of_added_authorities_are_taken(tmp_path, monkeypatch):
    bundle, anchors = tmp_path / "etc/ssl/certs/ca-certificates.crt", tmp_path / "etc/pki/trust/anchors"
    for directory in (bundle.parent, anchors):
        directory.mkdir(parents=True)
    bundle.write_text(block("AAAA"))
    monkeypatch.setenv("SSL_CERT_FILE", str(bundle))
    assert host_authorities(tmp_path) is None
    (anchors / "a.pem").write_text((block("KEY0", "PRIVATE KEY") + block("BBBB")).replace("\n", "\r\n"))
    (anchors / "b.der").write_bytes(b"\x30\x82\x00")
    found = host_authorities(tmp_path)
    assert found.added == block("BBBB") + block("MIIA")
    assert found.bundle == block("AAAA") + found.added


def test_a_mirror_and_its_security_updates(monkeypatch):
    assert mirror_sources("trixie") == []
    monkeypatch.setenv(VARIABLE, "http://m.test/debian https://m.test/security")
    assert mirror_sources("trixie") == [
        "deb http://m.test/debian trixie main",
        "deb https://m.test/security trixie-security main",
    ]


@pytest.mark.parametrize("value", [WITH_LOGIN, "m.test/debian", "http://a http://b http://c"])
def test_a_wrong_mirror_is_refused_without_being_printed(value, monkeypatch):
    monkeypatch.setenv(VARIABLE, value)
    with pytest.raises(UsageError) as raised:
        mirror_sources("trixie")
    assert value not in raised.value.text


@pytest.mark.parametrize("value", [WITH_LOGIN, "m.test/centos-stream", "http://a http://b"])
def test_so_is_a_wrong_mirror_of_enterprise_linux(value, monkeypatch):
    monkeypatch.setenv(EL_VARIABLE, value)
    with pytest.raises(UsageError) as raised:
        enterprise_linux_mirror()
    assert value not in raised.value.text
