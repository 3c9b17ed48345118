"""A running lab follows a laptop from network to network, and uses its proxy and certificate authority."""

import shutil

import pytest

from labctl.base.paths import lab_paths
from labctl.base.wait import wait_until
from tests.rig.driver import FAMILY, Driver
from tests.rig.laptop import NAME, PROXY, SECRETS, Laptop, files_with_password

pytestmark = [pytest.mark.minutes(3), pytest.mark.usefixtures("image")]

LAB = "t-laptop"
SMALL = ("--family", FAMILY, "--nodes", "2", "--storage", "none", "--until", "nodes")
BEHIND_PROXY = {"http_proxy": PROXY, "https_proxy": PROXY, "no_proxy": "intranet.corp.test"}


@pytest.fixture
def laptop(tmp_path):
    driver, laptop = Driver(LAB), Laptop(tmp_path)
    yield laptop
    driver.down()
    laptop.close()


def on(laptop, node, script):
    result = laptop.labctl("exec", "--lab", LAB, node, "--", "sh", "-c", script, check=False)
    return result.stdout.strip()


def fetch(laptop, url):
    return on(laptop, "node1", f"curl -s -m 10 {url}")


def await_address(laptop, node, address):
    lookup = f"timeout 3 getent ahostsv4 {NAME}"
    wait_until(f"{address} on {node}", lambda: address in on(laptop, node, lookup), timeout=30, every=0.5)


@pytest.mark.needs("pasta")
@pytest.mark.parametrize("program", ["slirp4netns", "pasta"])
def test_nodes_follow_the_host(laptop, program):
    if not shutil.which(program):
        pytest.skip(f"this host has no {program}")
    if program == "pasta" and (preferred := shutil.which("slirp4netns")):
        laptop.sh(f"mount --bind /dev/null {preferred}")
    laptop.labctl("up", "--lab", LAB, *SMALL, "--no-snapshot")
    laptop.join("198.51.100")
    await_address(laptop, "node1", "198.51.100.1")
    assert fetch(laptop, NAME) == "direct"

    laptop.join("203.0.113")
    for action in ("off", "on"):
        laptop.labctl("power", action, "node2", "--lab", LAB)
    await_address(laptop, "node2", "203.0.113.1")

    laptop.serve("127.0.0.53")  # as systemd-resolved
    laptop.join("198.18.0", resolver="127.0.0.53")
    for node in ("node1", "node2"):
        await_address(laptop, node, "127.0.0.53")
    assert fetch(laptop, "198.18.0.1") == "direct"


def test_nodes_use_the_proxy_and_the_authority_without_knowing_the_password(laptop):
    laptop.join("198.51.100")
    laptop.serve("127.0.0.1")
    laptop.labctl("up", "--lab", LAB, *SMALL)
    assert fetch(laptop, f"https://{NAME}/") == ""

    laptop.sh(f"cp {laptop.directory}/company.crt /usr/local/share/ca-certificates/")
    laptop.labctl("up", "--lab", LAB, **BEHIND_PROXY)
    assert fetch(laptop, "http://packages.test/") == "proxied"
    assert fetch(laptop, f"https://{NAME}/") == "tunnelled"
    assert on(laptop, "node1", "sudo curl -s http://packages.test/") == "proxied"
    error_page = fetch(laptop, "-i http://packages.test/missing")
    assert not any(secret in error_page for secret in SECRETS)

    before = laptop.proxied()
    assert fetch(laptop, "http://intranet.corp.test/") == "direct"
    assert fetch(laptop, "-k -o /dev/null -w %{http_code} https://node2.example.com:2224/") != "000"
    address = on(laptop, "node1", "getent hosts node2").split()[0]
    assert fetch(laptop, f"--noproxy '' -k -o /dev/null -w %{{http_code}} https://{address}:2224/") != "000"
    assert fetch(laptop, "--noproxy '' -o /dev/null -w %{http_code} http://127.0.0.1/") == "403"
    assert laptop.proxied() == before
    assert "proxy" not in on(laptop, "node1", "systemctl show-environment").lower()

    # The snapshot is older than the proxy.
    laptop.labctl("snapshot", "restore", "fresh-nodes", "--lab", LAB, **BEHIND_PROXY)
    assert fetch(laptop, f"https://{NAME}/") == "tunnelled"
    assert files_with_password(lab_paths(LAB).root) == []

    laptop.labctl("up", "--lab", LAB)
    assert fetch(laptop, f"https://{NAME}/") == "direct"
    assert on(laptop, "node1", "echo $http_proxy") == ""


def test_an_isolated_lab_gets_nothing(laptop):
    laptop.join("198.51.100")
    laptop.serve("127.0.0.1")
    override = laptop.directory / "isolated.yaml"
    override.write_text("x-lab:\n  isolated: true\n")
    laptop.labctl("up", "--lab", LAB, *SMALL, "--no-snapshot", "--override", override, **BEHIND_PROXY)
    assert fetch(laptop, "http://packages.test/") == fetch(laptop, "198.51.100.1") == ""
    assert not (lab_paths(LAB).logs / "proxy.log").exists()
