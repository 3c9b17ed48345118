"""A twin starts where the audit does, and the commands of a finding lead to the predicted state."""

import shlex

import pytest

from ci.corpus.audit_replay import ReplayedCluster
from labctl import Context, Lab
from labctl.api.audit import audit_saved
from labctl.api.audits.audit_result import AuditFailure
from labctl.api.twin import import_cluster
from tests.rig.cibs import cib, nodes, pairs, primitive
from tests.rig.driver import FAMILY, labctl

pytestmark = pytest.mark.minutes(3)


def operations(name, *options):
    entries = (f'<op id="{name}-{number}" {text}/>' for number, text in enumerate(options))
    return f"<operations>{''.join(entries)}</operations>"


def promotable(name, agent, **parameters):
    monitors = operations(name, 'name="monitor" interval="2" role="Promoted"', 'name="monitor" interval="3"')
    meta = pairs("meta_attributes", f"{name}-meta", promotable="true", notify="true")
    return f'<clone id="{name}-clone">{meta}{primitive(name, agent, monitors, **parameters)}</clone>'


def node_state(number, name, **results):
    history = "".join(
        f'<lrm_resource id="{resource}" class="ocf" provider="x" type="x"><lrm_rsc_op id="{resource}_last_0" '
        f'operation="monitor" interval="0" call-id="1" rc-code="{code}" op-status="0"/></lrm_resource>'
        for resource, code in results.items()
    )
    return (
        f'<node_state id="{number}" uname="{name}" in_ccm="true" crmd="online" join="member" '
        f'expected="member"><lrm><lrm_resources>{history}</lrm_resources></lrm></node_state>'
    )


STICKY = f"<rsc_defaults>{pairs('meta_attributes', 'sticky', **{'resource-stickiness': 1})}</rsc_defaults>"
PDU = primitive("pdu", "stonith:fence_apc", pcmk_host_list="oak elm", pcmk_delay_base="oak:5s")


def places(lab):
    instances = ReplayedCluster(lab, ["oak", "elm"]).settle(
        AuditFailure(kind="monitor", target="", nodes=[]), 0
    )
    return {(instance.resource, instance.role): instance.node for instance in instances}


def test_without_a_status_the_audits_predictions_hold(make_lab, tmp_path):
    resources = [
        primitive("index", inside=operations("index", 'name="monitor" interval="2" on-fail="stop"')),
        primitive("batch", inside=operations("batch", 'name="start" interval="0" on-fail="stop"')),
        primitive("files", inside=operations("files", 'name="monitor" interval="2"')),
        promotable("disk", "ocf:linbit:drbd"),
        promotable("hana", "ocf:suse:SAPHana", SID="XY1", PREFER_SITE_TAKEOVER="true"),
        PDU,
    ]
    together = (
        '<rsc_colocation id="on" rsc="files" with-rsc="disk-clone" '
        'with-rsc-role="Promoted" score="INFINITY"/>'
    )
    file, balanced = tmp_path / "cib.xml", {"placement-strategy": "balanced"}
    file.write_text(cib("".join(resources), nodes("oak", "elm"), together, properties=balanced, more=STICKY))
    audit = audit_saved(Context(), file, family=FAMILY, kinds=["fence-device", "monitor", "start"])
    predicted = {
        (scenario.key, service.id): service for scenario in audit.scenarios for service in scenario.services
    }
    twin = import_cluster(Context(), file, tmp_path / "twin", family=FAMILY)
    with Lab.up(make_lab("t-twin-start").name, file=twin.lab_file, snapshot=False) as lab:
        start = places(lab)
        for service in audit.services:
            key = (service.removesuffix("-clone"), "promoted" if "-clone" in service else "started")
            assert [start[key]] == predicted["fence-device:pdu", service].nodes, service
        for failure in ("monitor:index", "start:batch"):
            [finding] = [finding for finding in audit.findings if finding.failure == failure]
            for command in finding.reproduce[2:]:
                labctl(*shlex.split(command.replace("--lab twin", f"--lab {lab.name}"))[1:])
            lab.wait_for_resource(finding.subjects[0], state="stopped")
            assert (finding.subjects[0], "started") not in places(lab)

        lab.node(start["files", "started"]).run(
            "sh", "-ec", "labctl-stub fail files start; labctl-stub fail files"
        )
        moved = lab.wait_for_resource("files", not_on=start["files", "started"])
        assert [moved.node] == predicted["start:files", "files"].nodes

        primary = start["hana", "promoted"]
        lab.node(primary).run("labctl-stub", "fail", "hana", "monitor", "7")
        moved = lab.wait_for_resource("hana", state="promoted", not_on=primary)
        assert [moved.node] == predicted[f"monitor:hana@{primary}", "hana-clone"].nodes

        # Back again: whichever node a tie would favor has now failed once.
        lab.wait_for_idle()
        lab.node(moved.node).run("labctl-stub", "fail", "hana", "monitor", "7")
        assert lab.wait_for_resource("hana", state="promoted", not_on=moved.node).node == primary


def test_devices_real_agents_and_a_primary_without_scores_stay_in_place(make_lab, tmp_path):
    resources = PDU + promotable("disk", "ocf:linbit:drbd") + primitive("real", "ocf:pacemaker:Dummy")
    status = node_state(1, "oak", disk=0) + node_state(2, "elm", disk=8, pdu=0, real=0)
    (tmp_path / "cib.xml").write_text(cib(resources, nodes("oak", "elm"), status=status, more=STICKY))
    twin = import_cluster(
        Context(), tmp_path / "cib.xml", tmp_path / "twin", family=FAMILY, keep_agents=["Dummy"]
    )
    with Lab.up(make_lab("t-twin-start").name, file=twin.lab_file, snapshot=False) as lab:
        assert places(lab)["disk", "promoted"] == "elm"
        assert [lab.wait_for_resource(name).node for name in ("pdu", "real")] == ["elm", "elm"]
        assert "rsc_location" not in lab.node("oak").run("cibadmin", "--query").stdout
