"""`labctl import` with a real Pacemaker, without a lab."""

import bz2
import json
import os
import re
import tarfile
from xml.etree import ElementTree as ET

import pytest

from ci.corpus.import_corpus import compare, placement, simulate
from labctl import Context
from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.errors import BAD_FILE, USAGE
from labctl.pacemaker import cibfile
from labctl.pacemaker.scheduler.saved import assume_online
from tests.rig.cib_states import SAVE_OUTPUT
from tests.rig.cibs import cib, nodes, pairs, primitive
from tests.rig.driver import ROOT, labctl, refused

EXAMPLE = ROOT / "examples" / "twin"
SHOP = (EXAMPLE / "cib.xml").read_text()
GUEST = pairs("meta_attributes", "m", **{"remote-node": "g1"})
NO_FENCING = {"stonith-enabled": "false"}


@pytest.fixture(scope="module")
def sandbox(image):
    return pacemaker_sandbox(Context(), image.rpartition(":")[2])


@pytest.fixture
def run_import(sandbox, tmp_path):
    def run(data, *words, env=None):
        (tmp_path / "input").write_bytes(data.encode() if isinstance(data, str) else data)
        options = (f"--output={tmp_path / 'twin'}", f"--family={sandbox.family}", "--json")
        return labctl("import", str(tmp_path / "input"), *options, *words, check=False, env=env)

    return run


def twin_placement(sandbox, result):
    assert result.ok, result.stderr
    twin = cibfile.read(ROOT / json.loads(result.stdout)["cib"]).root
    return placement(simulate(sandbox, twin), "revised_cluster_status")


@pytest.mark.parametrize(
    "data",
    [
        bz2.compress(SHOP.encode()),
        ("[root@SHOP-A ~]# pcs cluster cib\n" + SHOP).replace("\n", "\r\n").encode("utf-16"),
        SHOP.replace("pacemaker-3.9", "pacemaker-9.1").replace("3.16.1", "9.0.0"),
        SHOP.replace("pacemaker-3.9", "none"),
    ],
    ids=["pe-input", "pasted", "newer schema", "no schema"],
)
def test_the_twin_has_the_placement_of_the_original(run_import, sandbox, data):
    found = twin_placement(sandbox, run_import(data))
    assert {("db", "promoted", "SHOP-B"), ("db", "started", "SHOP-A"), ("files", "started", "SHOP-B")} <= set(
        found
    )


def test_the_scheduler_decides_the_same_after_a_node_is_lost(sandbox, tmp_path):
    lost = SHOP.replace(
        'uname="SHOP-B" in_ccm="true" crmd="online"', 'uname="SHOP-B" in_ccm="false" crmd="offline"'
    )
    (tmp_path / "lost.xml").write_text(lost)
    assert compare(tmp_path / "lost.xml", sandbox)["same result"]
    after = placement(simulate(sandbox, cibfile.read(tmp_path / "lost.xml").root), "revised_cluster_status")
    assert ("db", "promoted", "SHOP-A") in after


def test_bundles_become_clones_with_their_placement(run_import, sandbox):
    """The status is Pacemaker's own. The preferences that led to it are removed before the import."""
    bundles = (
        '<bundle id="proxy"><docker image="i" replicas="2" replicas-per-host="2"/></bundle>'
        '<bundle id="store"><podman image="i" replicas="2" promoted-max="1"/><network control-port="3130"/>'
        f"{primitive('cache')}</bundle>{primitive('addr')}"
    )
    preferences = (
        '<rsc_location id="p" rsc="proxy" node="c" score="INFINITY"/>'
        '<rsc_location id="q" rsc="proxy" node="a" score="-INFINITY"/>'
        '<rsc_location id="r" rsc="proxy" node="b" score="-INFINITY"/>'
        '<rsc_location id="s" rsc="store" node="a" score="-INFINITY"/>'
    )
    together = (
        '<rsc_colocation id="t" rsc="addr" with-rsc="store" with-rsc-role="Promoted" score="INFINITY"/>'
    )
    sticky = pairs("meta_attributes", "d", **{"resource-stickiness": "100"})
    more = f"<rsc_defaults>{sticky}</rsc_defaults>"
    text = cib(bundles, nodes("a", "b", "c"), preferences + together, properties=NO_FENCING, more=more)
    original = ET.fromstring(text)
    original.attrib.update(admin_epoch="0", epoch="1", num_updates="0", crm_feature_set="3.16.1")
    assume_online(original)
    for step in range(3):
        if step == 2:
            guest = original.find("status/node_state[@id='store-1']")
            score = pairs("instance_attributes", "g", **{"master-cache": "10"})
            guest.append(ET.fromstring(f'<transient_attributes id="store-1">{score}</transient_attributes>'))
        saved = sandbox.run(["sh", "-c", SAVE_OUTPUT], stdin=ET.tostring(original, "unicode"), timeout=300)
        original = ET.fromstring(saved.stdout)
    before = placement(simulate(sandbox, original), "cluster_status")
    hosts = {name: node for name, _, node in before}
    assert ("cache", "promoted", "store-1") in before
    constraints = original.find("configuration/constraints")
    constraints[:] = constraints.findall("rsc_colocation")
    result = run_import(ET.tostring(original))
    assert twin_placement(sandbox, result) == {
        ("proxy-docker", "started", "c"): 2,
        ("cache", "started", hosts["store-podman-0"]): 1,
        ("cache", "promoted", hosts["store-podman-1"]): 1,
        ("addr", "started", hosts["store-podman-1"]): 1,
    }
    assert "import.bundle" in {warning["code"] for warning in json.loads(result.stdout)["warnings"]}


def test_a_configuration_of_pacemaker_1_is_upgraded(run_import, sandbox, tmp_path):
    operations = '<operations><op id="o" name="start" interval="0" requires="nothing"/></operations>'
    old = cib(
        f'<master id="m">{primitive("db", inside=operations)}</master>', properties=NO_FENCING, schema="1.2"
    )
    section = re.search("<configuration>.*</configuration>", old)[0]
    assert len(twin_placement(sandbox, run_import(section))) == 2
    assert '<nvpair id="' in (text := (tmp_path / "twin" / "cib.xml").read_text())
    assert 'requires="nothing"' not in text


def test_a_backup_brings_its_quorum_options_but_not_its_keys(run_import, tmp_path):
    (tmp_path / "corosync_authkey").write_text("cluster-key")
    with tarfile.open(tmp_path / "backup.tar.bz2", "w:bz2") as archive:
        for path in (EXAMPLE / "cib.xml", EXAMPLE / "corosync.conf", tmp_path / "corosync_authkey"):
            archive.add(path, path.name)
    result = run_import((tmp_path / "backup.tar.bz2").read_bytes(), env={**os.environ, "SUDO_UID": "1"})
    written = {path.name: path.read_text() for path in (tmp_path / "twin").iterdir()}
    assert "wait_for_all: 1" in written["compose.yaml"]
    assert "cluster-key" not in "".join(written.values())
    assert len(written["substitutions.txt"].splitlines()) == len(json.loads(result.stdout)["substitutions"])
    assert {path.stat().st_uid for path in (tmp_path / "twin", *(tmp_path / "twin").iterdir())} == {1}
    refused(run_import(SHOP), USAGE, error="import.output_exists")


def test_rewritten_parts_follow_the_schema(run_import, sandbox):
    rule = '<rule id="r" score="0"><rsc_expression id="e" class="systemd"/></rule>'
    stopped = pairs("meta_attributes", "m", **{"target-role": "Stopped"}).replace("<nvpair", f"{rule}<nvpair")
    text = cib(
        primitive("kept") + primitive("unit", "systemd:app"),
        nodes("a", "b"),
        "".join(
            f'<rsc_location id="l-{name}" rsc="{name}" node="a" score="1"/>' for name in ("kept", "unit")
        ),
        properties={"stonith-watchdog-timeout": "10", "symmetric-cluster": "false"},
        more=f"<rsc_defaults>{stopped}</rsc_defaults>",
    )
    assert {name for name, _, _ in twin_placement(sandbox, run_import(text))} == {"kept", "fence-lab"}


@pytest.mark.parametrize(
    ("text", "error", "word"),
    [
        (cib('<primitive id="odd" class="ocf"/>'), "cib.invalid", "odd"),
        (cib(primitive("$(id)")), "cib.invalid", "$(id)"),
        (cib('<swarm id="new"/>', schema="9.1"), "cib.newer_schema", "swarm"),
        (cib(primitive("twice") * 2, schema="9.1"), "cib.invalid", "twice"),
        (cib(primitive("vm", inside=GUEST)), "import.guest_node", "g1"),
        (SHOP[:3000], "cib.truncated", "input"),
    ],
    ids=["invalid", "command as id", "newer syntax", "repeated id", "guest node", "cut"],
)
def test_a_refusal_names_the_cause_and_writes_nothing(run_import, tmp_path, text, error, word):
    refused(run_import(text), BAD_FILE, word, error=error)
    assert [path.name for path in tmp_path.iterdir()] == ["input"]
