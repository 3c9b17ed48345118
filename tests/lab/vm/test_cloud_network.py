"""The network of a cloud image's first boot, seen by a guest that runs one script instead of systemd."""

import io
import json
import re
import sys

import psutil
import pycdlib
import pytest

from labctl.base.paths import image_store
from labctl.base.run import spawn
from labctl.base.wait import wait_until
from labctl.image import first_boot
from labctl.image.build import find_image
from labctl.image.cloud import Work
from labctl.image.cloud_seed import seed
from labctl.image.store import ImageStore
from labctl.image.vm import build_vm_image
from tests.rig.laptop import NAME, PROXY, SECRETS, Laptop

pytestmark = [pytest.mark.needs("vm", "pasta"), pytest.mark.minutes(3)]

WIFI = "198.51.100"
# It asks for its addresses as a cloud image does (RFC 2131), and then tries each way to the host's 127.0.0.1.
GUEST = f"""
mount -t tmpfs run /run; rm -f /etc/resolv.conf; modprobe virtio_net
ip link set lo up; ip link set eth0 up
PROXIES
python3 - <<'END'
import http.client, json, os, socket, subprocess, urllib.parse
dhcp = socket.socket(type=socket.SOCK_DGRAM)
dhcp.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
dhcp.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"eth0")
dhcp.bind(("", 68))
dhcp.settimeout(60)
discover = bytes([1, 1, 6]).ljust(236, b"\\0") + bytes([99, 130, 83, 99, 53, 1, 1, 255])
dhcp.sendto(discover.ljust(548, b"\\0"), ("255.255.255.255", 67))
offer, options, at = dhcp.recv(1500), dict(), 240
while offer[at] != 255:
    options[offer[at]] = offer[at + 2 : at + 2 + offer[at + 1]]
    at += 2 + offer[at + 1]
address, mask, router, resolver = map(socket.inet_ntoa, (offer[16:20], options[1], options[3], options[6]))
subprocess.run(["ip", "address", "add", address + "/" + mask, "dev", "eth0"], check=True)
subprocess.run(["ip", "route", "add", "default", "via", router], check=True)
with open("/etc/resolv.conf", "w") as file:
    print("nameserver", resolver, file=file)
def get(server, target="/"):
    try:
        connection = http.client.HTTPConnection(server, timeout=10)
        connection.request("GET", target)
        return connection.getresponse().read().decode()
    except OSError:
        return ""
relay = urllib.parse.urlsplit(os.environ["http_proxy"]).netloc
loopback = [get(server) for server in (router, resolver, "10.0.2.2", "10.0.2.3")]
loopback += [get(relay, "http://" + server + "/") for server in ("127.0.0.1", "localhost")]
found = dict(loopback=loopback, site=get("{WIFI}.1"), proxied=get(relay, "http://{NAME}/"))
found |= dict(name=socket.gethostbyname("{NAME}"), exempt=get(relay, "http://{WIFI}.1/"))
print("guest found", json.dumps(found))
END
echo 'deb [trusted=yes] http://{NAME}/debian ./' >/etc/apt/sources.list; rm -f /etc/apt/sources.list.d/*
apt-get -qq -o Dir::Cache::pkgcache= update; echo "guest packages $(apt-cache pkgnames sample)"
echo guest ok; reboot -ff
"""
HOST = """
import sys
from pathlib import Path
from labctl.bubble import cloud_network
from labctl.image import cloud, first_boot
with_kernel = 'exec "$@" -snapshot -kernel "$KERNEL" -initrd "$INITRAMFS" -append "$CMDLINE"'
prefix = [*cloud_network.command(), "sh", "-c", with_kernel, "sh"]
first_boot.boot("tcg", cloud.Work(Path(sys.argv[1])), word="guest", say=print, in_network=prefix)
"""


@pytest.fixture(scope="module")
def base(image):
    store = ImageStore(image_store())
    return build_vm_image(find_image(image.rpartition(":")[2], store=store), store=store, on_line=print)


@pytest.fixture
def laptop(tmp_path):
    """Its resolver, its proxy and a web server listen on 127.0.0.1."""
    laptop = Laptop(tmp_path)
    try:
        laptop.serve("127.0.0.1")
        laptop.join(WIFI, resolver="127.0.0.1")
        yield laptop
    finally:
        laptop.close()


def proxy_settings():
    image, script = pycdlib.PyCdlib(), io.BytesIO()
    image.open_fp(io.BytesIO(seed(b"", b"", "", "auto", first_boot.RELAY_URL)))
    image.get_file_from_iso_fp(script, rr_path="/proxies")
    return script.getvalue().decode()


@pytest.mark.parametrize("program", ["slirp4netns", "pasta"])
def test_the_guest_reaches_names_sites_and_the_proxy_but_not_the_hosts_loopback(base, laptop, program):
    work = Work(laptop.directory)
    work.disk.symlink_to(base.disk)
    work.seed.write_text(GUEST.replace("PROXIES", proxy_settings()).ljust(8192, "\n"))
    work.out.write_bytes(bytes(512))
    only = f"from labctl.bubble import outside; assert {program!r} in ' '.join(outside.command())"
    if program == "pasta":
        laptop.sh('for file in $(command -v slirp4netns); do mount --bind /dev/null "$file"; done')
    output = laptop.run(
        sys.executable, "-c", only + HOST, work.folder,
        KERNEL=str(base.kernel), INITRAMFS=str(base.initramfs),
        CMDLINE=f"{base.cmdline} panic=-1 init=/bin/sh -- /dev/vda",
        http_proxy=PROXY, no_proxy=f"{WIFI}.1",
    ).stdout  # fmt: skip
    reports = dict(re.findall(r"(?m)^guest (\w+) (.*)", output))
    found = json.loads(reports["found"])
    refusal = "labctl: This request is not relayed.\n"
    assert found.pop("loopback") == ["", "", "", "", refusal, refusal]
    assert found == {"name": "127.0.0.1", "site": "direct", "proxied": "proxied", "exempt": "direct"}
    assert reports["packages"] == "sample"
    assert not [secret for secret in SECRETS if secret in work.seed.read_text() + output]


def test_the_network_ends_with_a_killed_labctl(laptop):
    start = (
        "import sys; from labctl.base.run import run; from labctl.bubble import cloud_network;"
        "run([*cloud_network.command(), 'sh', '-c', 'touch $0; sleep 300', sys.argv[1]], timeout=300)"
    )
    started = laptop.directory / "started"
    caller = spawn([*laptop.enter, sys.executable, "-c", start, started], log_file=laptop.directory / "log")
    try:
        wait_until("the command", started.exists, timeout=60)
        processes = psutil.Process(caller.pid).children(recursive=True)
    finally:
        caller.kill()
        caller.wait(10)
    assert len(processes) >= 4

    def have_ended():
        return not [one for one in processes if one.is_running() and one.status() != psutil.STATUS_ZOMBIE]

    wait_until("the processes to end", have_ended, timeout=30)
