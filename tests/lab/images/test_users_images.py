"""Users' own images boot as servers with the guards for the host, and a node without those does not boot."""

import json

import pytest

from labctl import Lab
from labctl.base.errors import FAILED
from tests.rig.driver import FAMILY, Driver, dos, labctl, refused
from tests.rig.users_images import RECIPES, build_stand_in

pytestmark = pytest.mark.minutes(10)

UP_SECONDS = 1800.0  # `up` may have to build the nodes' images first
# The tests call the helpers and never mount(8), which would act on the host if a guard were missing.
HELPERS = ("/sbin/mount.nfsd", "/sbin/mount.configfs", "/sbin/mount.gfs2", "/sbin/mount.nfs")
PROGRAMS = ("rpc.nfsd", "nfsdctl", "mdadm", "dlm_controld", "swapon")
SERVER_UNITS = ("dbus", "systemd-logind", "systemd-user-sessions", "systemd-journal-flush", "ssh")


def plain(name, **service):
    return {"x-lab": {"base_image": build_stand_in(name), "disk": "1GiB"}, **service}


def up(lab, directory, services, *, check=True):
    file = directory / "lab.json"
    file.write_text(json.dumps({"services": services}))
    return lab("up", "--family", FAMILY, "--file", str(file), check=check, timeout=UP_SECONDS)


def shell(lab, node, script):
    return lab.on(node, "sh", "-ec", script).stdout.strip()


def fence(lab, node):
    """Switch a node off and on through its BMC from another node, as fence_ipmilan does."""
    bmc = json.loads(lab("inventory").stdout)["_meta"]["hostvars"][node]["labctl_bmc"]
    peer = next(name for name in RECIPES if name != node)
    login = ("-H", bmc["address"], "-p", str(bmc["port"]), "-U", bmc["username"], "-P", bmc["password"])
    before = lab.started(node)
    lab.on(peer, "ipmitool", "-I", "lanplus", *login, "chassis", "power", "cycle")
    lab.await_restart(node, before)
    Lab(lab.name).wait_for_node(node, state="booted")


class TestStandIns:
    @pytest.fixture(scope="class")
    @staticmethod
    def lab(tmp_path_factory):
        lab = Driver("t-stand-ins")
        try:
            up(lab, tmp_path_factory.mktemp("lab"), {name: plain(name) for name in RECIPES})
            yield lab
        finally:
            lab.down()

    @pytest.mark.parametrize("node", RECIPES)
    def test_it_returns_from_fencing_as_a_server_with_the_guards(self, lab, node):
        shell(lab, node, "touch /run/volatile /tmp/volatile /var/lib/kept; logger last-words; sync -f /")
        fence(lab, node)
        assert shell(lab, node, "find /run/volatile /tmp/volatile /run/nologin /var/lib/kept || :") == (
            "/var/lib/kept"
        )
        assert "last-words" in shell(lab, node, "journalctl -b -1")
        assert shell(lab, node, "id -un; pwd; echo $HOME; hostnamectl --static").split() == [
            *("root", "/", "/root"),
            f"{node}.example.com",
        ]
        assert lab.on(node, "findmnt", "/var/lib", check=False).stdout == ""
        states = lab.on(node, "systemctl", "is-active", *SERVER_UNITS, "dnf-makecache.timer").stdout.split()
        assert states == [*("active" for _ in SERVER_UNITS), "inactive"]
        assert lab("ssh", node, "--", "id", "-un").stdout == "root\n"

        for program in (*HELPERS, *PROGRAMS):
            assert "refused" in lab.on(node, program, "--version", check=False).stderr, program
        assert "host's kernel" in lab.on(node, "/usr/bin/python3", "-c", "import rtslib", check=False).stderr
        assert shell(lab, node, "systemctl show -P LoadState proc-fs-nfsd.mount") == "masked"

    def test_all_pass_validate(self, lab):
        assert lab.failed_checks() == []

    def test_the_images_programs_and_other_masks_stay(self, lab):
        assert lab.on("application", "app").ok
        assert shell(lab, "application", "systemctl show -P LoadState fstrim.timer") == "masked"

    def test_validate_reports_missing_guards_and_up_restores_them(self, lab):
        shell(lab, "fedora", "rm /sbin/mount.nfsd /usr/local/sbin/mdadm")
        shell(lab, "rocky", "rm /sbin/mount.nfs; touch /sbin/mount.nfs")
        shell(lab, "alma", "umount /dev/mapper")
        assert set(lab.failed_checks()) == {("node.guards", node) for node in ("fedora", "rocky", "alma")}
        assert {node for _, node in dos(lab.json("up"))} == {"fedora", "rocky", "alma"}
        assert lab.failed_checks() == []

    def test_a_node_with_a_full_disk_boots_with_its_guards(self, lab):
        labctl("fault", "inject", "full-disk", "fedora", "--lab", lab.name)
        fence(lab, "fedora")
        assert ("node.guards", "fedora") not in lab.failed_checks()
        labctl("fault", "heal", "--lab", lab.name)

    @pytest.mark.parametrize(
        ("damage", "path"),
        [
            ("rm $0; mkdir -p $0/directory", "/usr/sbin/mount.nfsd"),
            ("mkdir -p ${0%/*}; ln -s /dev/null $0", "/etc/systemd/system-generators/labctl-container"),
        ],
    )
    def test_a_node_that_has_lost_a_guard_for_good_stays_off_until_a_restore(self, lab, damage, path):
        lab.on("ubuntu", "sh", "-ec", f"{damage}; sync -f /", path)
        lab("power", "off", "ubuntu")
        refused(lab("up", check=False), FAILED, "ubuntu", path, error="node.unguarded", fix="snapshot")
        assert ("node.running", "ubuntu") in lab.failed_checks()
        lab.snapshot("restore", "fresh-nodes")
        assert lab.failed_checks() == []


@pytest.fixture
def lab():
    lab = Driver("t-unguarded")
    yield lab
    lab.down()


def test_a_volume_that_keeps_a_guard_out_stops_the_boot(lab, tmp_path):
    (tmp_path / "programs").mkdir()
    services = {
        "a": plain("ubuntu", volumes=["./programs:/usr/local/bin:ro"]),  # no guard is there
        "b": plain("ubuntu", volumes=["./programs:/usr/local/sbin:ro"]),
    }
    result = up(lab, tmp_path, services, check=False)
    refused(result, FAILED, "b: ", "/usr/local/sbin/", error="node.unguarded", fix="volumes")
    services["b"] = plain("ubuntu")
    up(lab, tmp_path, services)
    assert lab.failed_checks() == []


def test_a_custom_image_cannot_skip_the_guards(image, lab, tmp_path):
    (tmp_path / "node").mkdir()
    settings = 'VOLUME /run\nUSER hacluster\nWORKDIR /srv\nENTRYPOINT ["/sbin/init"]\n'
    (tmp_path / "node/Containerfile").write_text(f"FROM {image}\n{settings}")
    node = {"build": "./node"}
    up(lab, tmp_path, {"a": node, "b": node})
    assert shell(lab, "a", "id -un; pwd; stat -fc %T /run").split() == ["root", "/", "tmpfs"]
    assert "refused" in lab.on("a", "/sbin/mount.nfsd", check=False).stderr
    assert lab.failed_checks() == []
