"""No service survives by means of a setting that the audit does not model, or with a device held twice."""

from xml.etree import ElementTree as ET

import pytest

from labctl.api.audit import audit_saved
from labctl.base.context import Context
from tests.rig import cib_states
from tests.rig.cib_states import (
    clone,
    colocation,
    element,
    group,
    location,
    monitor,
    options,
    order,
    primitive,
)
from tests.rig.flawed_clusters import NODES, FlawedCluster, database, disk, power_switch, resource

pytestmark = pytest.mark.minutes(3)

ALL = {"store", "front", "other"}
NOT_MODELLED, HELD_TWICE, MISSING = "option.not_modelled", "resource.held_twice", "constraint.missing"


@pytest.fixture
def audit(image, tmp_path):
    def run(source, kind="fence-device"):
        file = tmp_path / "input"
        if isinstance(source, FlawedCluster):
            source.save(file)
        else:
            file.write_text(source)
        return audit_saved(Context(), file, family=image.rpartition(":")[2], kinds=[kind], proofs=False)

    return run


def services(result, verdict):
    return {service.id for service in result.verdicts if service.verdict == verdict}


def severities(result, rule):
    return [finding.severity for finding in result.findings if finding.id == rule]


def with_meta(made, **values):
    made.append(options("meta_attributes", values))
    return made


# -- options -----------------------------------------------------------------------------------------------

TWO_FEEDS = """
pcs cluster setup shop oak elm ash
pcs stonith create left fence_apc ip=192.0.2.8 pcmk_host_map="oak:1;elm:2;ash:3" {option}
pcs stonith create right fence_apc ip=192.0.2.9 pcmk_host_map="oak:1;elm:2;ash:3" {option}
pcs stonith level add 1 regexp%.* left right
pcs resource create web systemd:web
"""


def test_feeds_that_are_cycled_in_turn_are_no_reliable_fencing(audit):
    sound, cycled = (audit(TWO_FEEDS.format(option=word), "node") for word in ("", "pcmk_off_action=reboot"))
    assert (services(sound, "survives"), services(cycled, "uncertain")) == ({"web"}, {"web"})
    [finding] = [finding for finding in cycled.findings if finding.severity != "info"]
    assert (finding.id, finding.subjects, finding.lowers_verdict) == (NOT_MODELLED, ["left", "right"], True)
    assert "recovers" not in {
        service.outcome for scenario in cycled.scenarios for service in scenario.services
    }


def nightly_ban():
    night = element("date_expression", element("date_spec", hours="2-3"), operation="date_spec")
    return element("rsc_location", element("rule", night, score="-10"), id="nightly", rsc="store")


@pytest.mark.parametrize(
    ("cluster", "name", "touched"),
    [
        (FlawedCluster(properties={"shutdown_lock": "true"}), "shutdown-lock=true", ALL),
        (FlawedCluster(properties={"recover_quickly": "true"}), "recover-quickly", ALL),
        (
            FlawedCluster(devices=[power_switch(pcmk_reboot_action="status")]),
            "pcmk_reboot_action=status",
            ALL,
        ),
        (
            FlawedCluster(store=[group("store", disk(), database(), ordered="false")]),
            "ordered",
            ALL - {"other"},
        ),
        (FlawedCluster(more=[primitive("mail", monitor(timeout="1s"))]), "timeout=1s", {"mail"}),
        (FlawedCluster(more=[nightly_ban()]), "nightly", {"store", "front"}),
    ],
)
def test_a_setting_makes_the_services_that_it_touches_uncertain_by_name(audit, cluster, name, touched):
    result = audit(cluster)
    assert (services(result, "uncertain"), services(result, "survives")) == (touched, ALL - touched)
    assert all(name in service.message for service in result.verdicts if service.id in touched)
    assert (severities(result, NOT_MODELLED), result.ok) == (["warning"], True)


def test_the_usual_tuning_leaves_the_verdict_clear(audit):
    device = power_switch(pcmk_reboot_action="off", pcmk_reboot_timeout="900", pcmk_action_limit="-1")
    properties = {"concurrent_fencing": "true", "cluster_recheck_interval": "1min", "shutdown_lock": "false"}
    assert services(audit(FlawedCluster(devices=[device], properties=properties)), "survives") == ALL


@pytest.mark.parametrize(
    ("parameters", "priority_delay", "verdict"),
    [
        ({"pcmk_delay_base": "n2:90s"}, "0", "uncertain"),
        ({"pcmk_delay_base": "30s"}, "30s", "uncertain"),
        ({"pcmk_delay_max": "90s"}, "30s", "survives"),
    ],
)
def test_a_fixed_delay_must_be_shorter_than_the_timeout(audit, parameters, priority_delay, verdict):
    properties = {"priority_fencing_delay": priority_delay}
    assert (
        services(audit(FlawedCluster(devices=[power_switch(**parameters)], properties=properties)), verdict)
        == ALL
    )


@pytest.mark.parametrize(("count", "verdict"), [(1, "survives"), (2, "uncertain")])
def test_a_replicated_database_has_one_primary(audit, count, verdict):
    cache = clone(
        "cache", resource("r", "ocf:heartbeat:redis"), promotable="true", notify="true", master_max=count
    )
    promoted_monitor = element("op", name="monitor", interval="5s", role="Promoted")
    cache.find(".//operations").append(promoted_monitor)
    assert "cache" in services(audit(FlawedCluster(more=[cache])), verdict)


def test_a_service_without_a_monitor_does_not_survive(audit):
    result = audit(FlawedCluster(more=[primitive("mail", monitor(enabled="false"))]))
    assert (services(result, "uncertain"), services(result, "survives")) == ({"mail"}, ALL)


def test_the_worst_outage_includes_a_monitors_start_delay(audit):
    result = audit(FlawedCluster(more=[primitive("mail", monitor(start_delay="1h"))]), "monitor")
    [scenario] = [scenario for scenario in result.scenarios if scenario.key == "monitor:mail"]
    [mail] = [service for service in scenario.services if service.id == "mail"]
    assert mail.outage.max > 3600


# -- devices and addresses ---------------------------------------------------------------------------------


def mount(name, device="/dev/sdc1", fstype="ext4", **parameters):
    values = {"device": device, "directory": f"/mnt/{name}", "fstype": fstype}
    return resource(name, "ocf:heartbeat:Filesystem", **values, **parameters)


def address(name, ip="192.0.2.50", **parameters):
    return resource(name, "ocf:heartbeat:IPaddr2", ip=ip, **parameters)


def volume(name):
    return resource(
        name, "ocf:heartbeat:LVM-activate", vgname="shop", lvname=name, vg_access_mode="system_id"
    )


def only_on(name, node):
    return [location(name, other) for other in NODES if other != node]


def test_a_device_that_two_groups_mount_puts_both_at_risk_in_every_scenario(audit):
    second = group("bills", mount("copy", "/dev/sdb1", "xfs"), resource("billing", "ocf:heartbeat:Dummy"))
    result = audit(FlawedCluster(more=[second]), "node")
    assert (result.ok, severities(result, HELD_TWICE)) == (False, ["error"])
    verdicts = [services(result, verdict) for verdict in ("at-risk", "uncertain", "survives")]
    assert verdicts == [{"store", "bills"}, {"front"}, {"other"}]
    assert {
        part.outcome for scenario in result.scenarios for part in scenario.services if part.id == "bills"
    } == {"at-risk"}


HOLDERS = {
    "now on one node": ("error", [mount("a"), mount("b"), colocation("a", "b", 100)]),
    "LVM's two names": ("error", [mount("a", "/dev/my-vg/lv"), mount("b", "/dev/mapper/my--vg-lv")]),
    "a UUID": ("error", [mount("a", "UUID=12ab", "btrfs"), mount("b", "/dev/disk/by-uuid/12ab", "btrfs")]),
    "one volume group": ("error", [volume("a"), volume("b")]),
    "an address": ("error", [address("a", "2001:db8::1"), address("b", "2001:DB8:0::1")]),
    "GFS2 without locks": ("error", [mount(n, fstype="gfs2", options="lockproto=lock_nolock") for n in "ab"]),
    "the same rack": ("error", [mount("a"), mount("b"), colocation("a", "b", node_attribute="#kind")]),
    "behind one clone": (
        "error",
        [mount("a"), mount("b"), clone("c", primitive("d")), colocation("a", "c"), colocation("b", "c")],
    ),
    "unordered": ("warning", [mount("a"), mount("b"), colocation("a", "b")]),
    "perhaps local disks": ("warning", [mount("a"), mount("b"), *only_on("a", "n1"), *only_on("b", "n2")]),
    "a forced clone": ("warning", [clone("c", mount("a", force_clones="true"))]),
    "a cloned volume group": ("warning", [clone("c", volume("a"))]),
    "an anonymous address": ("warning", [clone("c", address("a"))]),
    "an address twice in a group": ("warning", [group("c", address("a"), address("b"))]),
    "subvolumes in a group": (None, [group("c", mount("a", fstype="btrfs"), mount("b", fstype="btrfs"))]),
    "one is disabled": (None, [mount("a"), with_meta(mount("b"), target_role="Stopped")]),
    "NFS": (None, [mount(name, "filer:/data", "nfs") for name in "ab"]),
    "bind mounts": (None, [mount(name, "/opt/data", options="bind") for name in "ab"]),
    "a clone of one": (None, [clone("c", volume("a"), clone_max=1)]),
    "a cluster address": (None, [clone("c", address("a"), globally_unique="true")]),
    "anycast": (None, [clone("c", address("a", nic="lo"))]),
}


@pytest.mark.parametrize("name", HOLDERS)
def test_what_two_nodes_can_hold_at_once_is_a_finding(audit, name):
    severity, parts = HOLDERS[name]
    assert severities(audit(FlawedCluster(more=parts)), HELD_TWICE) == ([severity] if severity else [])


def test_an_address_that_the_status_shows_twice_is_an_error(audit):
    states = [cib_states.node(name, cib_states.result("vip")) for name in NODES[:2]]
    for state in states:
        state.find(".//lrm_resource").attrib.update(provider="heartbeat", type="IPaddr2")
    result = audit(ET.tostring(cib_states.cib(address("vip"), *states), encoding="unicode"), "monitor")
    assert (severities(result, HELD_TWICE), services(result, "at-risk")) == (["error"], {"vip"})


# -- colocations with clones -------------------------------------------------------------------------------


def mirrored(*more, promoted_max=1):
    """A file system that starts after the promotion of its DRBD resource, and a clone `helper`."""
    drbd = resource("drbd", "ocf:linbit:drbd", drbd_resource="r0")
    mirror = clone("mirror", drbd, promotable="true", notify="true", promoted_max=promoted_max)
    promotion = order("mirror", "a", first_action="promote", then_action="start")
    return [mirror, clone("helper", primitive("h")), mount("a", "/dev/drbd0"), promotion, *more]


def with_primary(name):
    return colocation(name, "mirror", with_rsc_role="Promoted")


def locked(*more, interleave="true"):
    """A volume group that starts after the clone of lvmlockd, which starts after that of DLM."""
    dlm = clone("dlm", resource("controld", "ocf:pacemaker:controld"))
    locks = clone("locks", resource("lockd", "ocf:heartbeat:lvmlockd"), interleave=interleave)
    shared = resource("a", "ocf:heartbeat:LVM-activate", vgname="shop", vg_access_mode="lvmlockd")
    return [dlm, locks, shared, order("dlm", "locks"), order("locks", "a"), *more]


def after_cloned_mount(*more):
    return [clone("c", mount("share", "filer:/data", "nfs")), primitive("a"), order("c", "a"), *more]


COLOCATIONS = {
    "through a clone": (set(), mirrored(with_primary("helper"), colocation("a", "helper"))),
    "through a clone that follows any replica": (
        {"a"},
        mirrored(colocation("helper", "mirror"), colocation("a", "helper")),
    ),
    "the primary follows the same clone": (
        {"a"},
        mirrored(colocation("mirror", "helper", rsc_role="Promoted"), colocation("a", "helper")),
    ),
    "the primary follows it": (set(), mirrored(colocation("mirror", "a", rsc_role="Promoted"))),
    "only ordered after the lock manager": ({"a"}, locked()),
    "colocated with the lock manager": (set(), locked(colocation("a", "locks"))),
    "colocated with the wrong clone": ({"a"}, locked(colocation("a", "dlm"))),
    "clones without interleave": ({"lockd"}, locked(colocation("a", "locks"), interleave="false")),
    "only ordered after a cloned mount": ({"a"}, after_cloned_mount()),
    "colocated with a cloned mount": (set(), after_cloned_mount(colocation("a", "c"))),
}


@pytest.mark.parametrize("name", COLOCATIONS)
def test_a_clone_counts_only_where_a_constraint_puts_it_beside_its_user(audit, name):
    expected, parts = COLOCATIONS[name]
    user = [resource("app", "ocf:heartbeat:Dummy"), colocation("app", "a"), order("a", "app")]
    findings = audit(FlawedCluster(more=[*parts, *user])).findings
    assert {name for finding in findings if finding.id == MISSING for name in finding.subjects} == expected
