"""Plain nodes, nodes without pcs, and clusters of two families."""

import json

import pytest

from labctl import Lab
from labctl.base.errors import BAD_FILE, HOST_LACKS
from labctl.base.paths import image_store
from labctl.image.store import ImageStore
from tests.rig.driver import FAMILY, Driver, refused
from tests.rig.user import failed

pytestmark = pytest.mark.minutes(10)

PLAIN = {"x-lab": {"base_image": "debian:13"}}
OF_CLUSTER = ("/etc/corosync", "/etc/pacemaker", "/var/lib/pcsd", "/etc/iscsi", "/etc/chrony", "/usr/lib/ocf")
AGENT = ("env", "OCF_ROOT=/usr/lib/ocf")
UP_SECONDS = 1200.0  # `up` may have to build the nodes' images first


@pytest.fixture
def up(image, tmp_path):
    lab = Driver("t-profiles")

    def start(services, *, check=True, **settings):
        file = tmp_path / "lab.json"
        file.write_text(json.dumps({"services": services, "x-lab": settings}))
        result = lab("up", "--family", FAMILY, "--file", str(file), check=check, timeout=UP_SECONDS)
        return lab if check else result

    yield start
    lab.down()


def test_a_plain_node_is_a_new_server_with_the_guards(up):
    lab = up({"a": PLAIN, "b": PLAIN})
    assert lab.on("a", "ls", "-d", *OF_CLUSTER, "/usr/sbin/policy-rc.d", check=False).stdout == ""
    assert "pcsd" not in lab.on("a", "ls", "-R", "/etc/systemd").stdout
    assert failed(lab.json("validate")) == set()
    assert lab("ssh", "a", "--", "hostname").stdout == "a.example.com\n"

    install = "apt-get install -qy --no-install-recommends cron resource-agents nfs-common python3-rtslib-fb"
    lab.on("a", "sh", "-c", f"apt-get update -q && DEBIAN_FRONTEND=noninteractive {install}", timeout=600)
    assert lab.on("a", "systemctl", "is-active", "cron").ok
    assert lab.on("a", *AGENT, "/usr/lib/ocf/resource.d/heartbeat/IPaddr2", "meta-data").ok
    assert "agent-guard" in lab.on("a", "readlink", "/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs").stdout
    assert "refused" in lab.on("a", "mount", "-t", "nfs", "b:/", "/mnt", check=False).stderr
    assert "host's kernel" in lab.on("a", "python3", "-c", "import rtslib_fb", check=False).stderr

    before = lab.started("b")
    lab("power", "cycle", "b")
    lab.await_restart("b", before)
    Lab(lab.name).wait_for_node("b", state="booted")
    lab.snapshot("restore", "fresh-nodes")
    assert not lab.on("a", "test", "-e", "/usr/sbin/cron", check=False).ok
    assert lab.up_json()["actions"] == []


def test_an_image_that_cannot_be_a_node_is_refused_with_the_reason(up, tmp_path):
    store, tag = ImageStore(image_store()), "localhost/t-other-distribution:1"
    (tmp_path / "os-release").write_text("ID=alpine\n")
    text = "FROM scratch\nCOPY os-release /etc/\n"
    store.build(tag, text, timeout=120, on_line=print, context=tmp_path).required()
    try:
        for name, code, reason in (
            (tag, BAD_FILE, "alpine"),
            ("localhost/t-missing:1", BAD_FILE, "t-missing"),
            ("127.0.0.1:1/t-missing:1", HOST_LACKS, "t-missing"),
        ):
            node = {"x-lab": {"base_image": name}}
            refused(up({"a": node, "b": node}, check=False), code, reason)
    finally:
        store.podman("rmi", tag, timeout=60)


def test_a_cluster_runs_without_pcs_beside_a_plain_client(up):
    client = {"x-lab": {"role": "client", **PLAIN["x-lab"]}}
    without_pcs = {"x-lab": {"packages": ["-pcs"]}}
    lab = up({"a": without_pcs, "b": without_pcs, "c": client})
    assert not lab.on("a", "test", "-e", "/usr/sbin/pcs", check=False).ok
    assert lab.json("status")["state"] == "up"
    assert failed(lab.json("validate")) == set()


def test_two_families_form_one_cluster_also_after_a_restore(up):
    newer = {"x-lab": {"family": "debian13"}}
    lab = up({"a": newer, "b": newer, "c": None})
    versions = [lab.on(node, "pacemakerd", "--version").stdout.split()[1][:3] for node in "abc"]
    assert versions == ["3.0", "3.0", "2.1"]
    assert failed(lab.json("validate")) == set()
    lab.snapshot("restore", "fresh")
    assert lab.json("status")["state"] == "up"
