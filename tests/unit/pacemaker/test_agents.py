"""Descriptions of agents, and the protections that follow from them."""

from xml.etree import ElementTree as ET

import pytest

from labctl.base.errors import BadFile
from labctl.pacemaker.agents.catalog import AgentCatalog, built_in_types
from labctl.pacemaker.cib import building, constraints
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import ResourceAgent
from labctl.pacemaker.cib.rules import RuleContext
from labctl.pacemaker.protections import Protections, weakens


def configured(agent, parameters=None, constraint="<none/>"):
    cib = ET.fromstring(
        '<cib><configuration><resources><master id="all"/></resources>'
        f"<constraints>{constraint}</constraints></configuration></cib>"
    )
    agent = ResourceAgent("ocf", "shop", agent)
    cib.find(".//master").append(building.primitive("db", agent, parameters or {}, []))
    cib.find(".//resources").append(building.primitive("copy", agent, {}, []))
    return CibConfiguration(cib), cib


def behavior(agent, parameters=None, paths=()):
    return AgentCatalog(paths).behaviors(configured(agent, parameters)[0])["db"]


def test_each_built_in_file_is_valid_and_named_after_its_agent():
    for name in built_in_types():
        assert AgentCatalog().description(ResourceAgent("ocf", "any", name)).agent == name
    assert AgentCatalog().description(ResourceAgent("systemd", "", "redis")) is None


@pytest.mark.parametrize(
    ("agent", "parameters", "attribute", "values"),
    [
        ("ping", {"host_list": "a b c", "multiplier": "100"}, "pingd", ("300", "300", "")),
        ("ethmonitor", {"interface": "eth1"}, "ethmonitor-eth1", ("1", "1", "")),
        ("drbd", {"adjust_master_score": "0 1 2 70"}, "master-db", ("70", "70", "")),
        ("pgsql", {"rep_mode": "sync"}, "db-status", ("HS:sync", "PRI", "STOP")),
        ("SAPHana", {"SID": "QX7"}, "hana_qx7_sync_state", ("SOK", "PRIM", "SFAIL")),
        ("SAPInstance", {"InstanceName": "QX7_ERS10_a", "IS_ERS": "TRUE"}, "runs_ers_QX7", ("1", "1", "0")),
    ],
)
def test_values_follow_from_parameters(agent, parameters, attribute, values):
    assert behavior(agent, parameters).all_attributes[attribute] == values


def test_only_an_agent_of_another_provider_borrows_a_description():
    assert behavior("mysql").borrowed_from == "ocf:heartbeat:mysql"
    configuration, cib = configured("mysql")
    for provider in ("heartbeat", "stub"):
        cib.find(".//primitive").set("provider", provider)
        assert AgentCatalog().behaviors(configuration)["db"].borrowed_from == ""
    assert all(behavior(name).borrowed_from for name in built_in_types())


def test_a_users_description_replaces_typical_values(tmp_path, monkeypatch):
    assert behavior("ledger").promotion.is_typical
    (tmp_path / "a.yaml").write_text(
        "agent: ocf:shop:ledger\nsource: x\npromotion: {started: 7, promoted: 9}"
    )
    assert behavior("ledger", paths=[tmp_path]).promotion.scores == ("7", "9", "")
    monkeypatch.setenv("LABCTL_AGENTS", str(tmp_path / "a.yaml"))
    assert not behavior("ledger").promotion.is_typical


@pytest.mark.parametrize(
    "line",
    [
        "promotion: {started: high, promoted: 9}",
        "attributes: {'{a|upper}': {}}",
        "promotoin: {}",
        "version: 2",
    ],
)
def test_an_invalid_description_is_refused_with_its_line(tmp_path, line):
    (tmp_path / "a.yaml").write_text(f"agent: ledger\nsource: x\n{line}")
    with pytest.raises(BadFile) as error:
        AgentCatalog([tmp_path])
    assert "a.yaml:3" in error.value.message + error.value.details


@pytest.mark.parametrize(
    ("agent", "name", "attribute", "kind"),
    [
        ("ping", "online", "uplink", "connectivity"),
        ("attribute", "mounted", "uplink", "attribute"),
        ("drbd", "drbd-fence-by-handler-r0-all", "#uname", "stale-data"),
        ("ping", "in-rack", "rack", None),
    ],
)
def test_protecting_rules(agent, name, attribute, kind):
    rule = building.rule_location(name, "copy", f"{attribute} not_defined", "-INFINITY")
    configuration, cib = configured(agent, {"name": "uplink"}, ET.tostring(rule, encoding="unicode"))
    [location] = constraints.locations(configuration, {"a": RuleContext()}, ())
    protection = Protections(configuration, cib).of_location(location)
    assert (protection and protection.kind) == kind


@pytest.mark.parametrize(
    ("agent", "score", "protects"), [("named", -5, 1), ("named", 5, 0), ("Dummy", -5, 0)]
)
def test_replicas_are_kept_apart(agent, score, protects):
    configuration, cib = configured(agent, {}, f'<rsc_colocation rsc="copy" with-rsc="all" score="{score}"/>')
    [link] = constraints.links(configuration)
    assert bool(Protections(configuration, cib).of_link(link)) == protects


def test_settings():
    assert weakens("fencing-enabled", "no")
    assert weakens("no-quorum-policy", "ignore")
    assert not weakens("stonith-enabled", "")
