"""Which settings of a configuration the audit does not account for."""

from datetime import UTC, datetime

import pytest

from labctl.labfile.parser.properties import KNOWN
from labctl.pacemaker.cib.configuration import META, PARAMETERS, PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.policy import fence_targets
from labctl.pacemaker.options.dated import dated_sets
from labctl.pacemaker.options.table import OPTIONS, find_option
from labctl.pacemaker.options.unmodelled import unmodelled_settings
from tests.rig.cib_states import clone, element, expression, group, options, primitive, section
from tests.rig.flawed_clusters import resource

NOW = datetime(2030, 6, 1, tzinfo=UTC)


def configuration(*resources, properties=(), defaults=(), op_defaults=()):
    sections = {"crm_config": properties, "resources": resources}
    sections |= {"rsc_defaults": defaults, "op_defaults": op_defaults}
    return CibConfiguration(section("configuration", *(section(k, *v) for k, v in sections.items())), NOW)


def found(*resources, **sections):
    settings = unmodelled_settings(configuration(*resources, **sections))
    return {(str(setting), setting.owner, setting.resource) for setting in settings}


def pairs(kind, text, *conditions):
    """A set with the words NAME=VALUE, and a rule if there are conditions."""
    values = (word.split("=") for word in text.split())
    rules = [element("rule", *conditions)] if conditions else []
    return element(kind, *rules, *(element("nvpair", name=name, value=value) for name, value in values))


def with_operations(*operations):
    return primitive("web", section("operations", *operations))


def op(name, interval="0", *children, **attributes):
    return element("op", *children, name=name, interval=interval, **attributes)


def test_each_option_is_listed_once_and_its_default_is_valid():
    assert len({(option.section, option.name) for option in OPTIONS}) == len(OPTIONS)
    assert [option.name for option in OPTIONS if option.default and option.default not in option.values] == []


def test_every_property_of_a_lab_file_is_classed():
    assert [name for name in KNOWN if not find_option("property", name)] == []


@pytest.mark.parametrize(
    ("setting", "reported"),
    [
        ("shutdown-lock=true", "shutdown-lock=true"),
        ("shutdown-lock=No", None),
        ("election-timeout=120s", None),
        ("election-timeout=1s", "election-timeout=1s"),
        ("stonith-enabled=flase", "stonith-enabled=flase"),
        ("stonith-timeout=2s", "stonith-timeout=2s"),
        ("fencing-timeout=15min", None),
        ("stonith-watchdog-timeout=10", "stonith-watchdog-timeout=10"),
        ("stonith-watchdog-timeout=-1 have-watchdog=true", None),
        ("stonith-watchdog-timeout=0 have-watchdog=false", None),
        ("batch-limit=1 hana_qx7_site_srHook_EAST=SOK redis_REPL_INFO=oak", None),
        ("token=secret", "token"),
    ],
)
def test_a_property_touches_the_whole_cluster(setting, reported):
    assert found(properties=[pairs(PROPERTIES, setting)]) == ({(reported, "", "")} if reported else set())


@pytest.mark.parametrize(
    ("parameters", "reported"),
    [
        ({"pcmk_off_action": "reboot"}, "pcmk_off_action=reboot"),
        ({"pcmk_reboot_action": "status"}, "pcmk_reboot_action=status"),
        ({"action": "monitor"}, "action=monitor"),
        ({"pcmk_monitor_action": "off"}, "pcmk_monitor_action=off"),
        ({"pcmk_reboot_timeout": "2min"}, "pcmk_reboot_timeout=2min"),
        ({"pcmk_host_check": "static"}, "pcmk_host_check=static"),
        ({"pcmk_host_argument": "none", "pcmk_host_list": "n1 n2"}, "pcmk_host_argument=none"),
        ({"pcmk_host_argument": "none", "pcmk_host_list": "n1"}, None),
        ({"pmck_delay_max": "5"}, "pmck_delay_max"),
        ({"pcmk_reboot_action": "off", "pcmk_reboot_timeout": "900", "pcmk_monitor_retries": "4"}, None),
        ({"pcmk_action_limit": "-1", "power_timeout": "240", "provider": "acme"}, None),
    ],
)
def test_a_parameter_of_the_fencer_touches_its_device(parameters, reported):
    expected = {(reported, "pdu", "pdu")} if reported else set()
    assert found(resource("pdu", "fence_apc", **parameters)) == expected


def test_a_static_list_without_hosts_has_no_targets():
    assert fence_targets({"pcmk_host_check": "static-list", "port": "n1"}, ["n1", "n2"]) == []


def test_a_default_touches_the_resources_that_do_not_override_it():
    resources = primitive("web"), group("data", primitive("db"), multiple_active="stop_start")
    defaults = [pairs(META, "multiple-active=block")]
    assert found(*resources, defaults=defaults) == {("multiple-active=block", "rsc_defaults", "web")}


def test_a_default_with_a_rule_touches_only_the_agents_that_it_selects():
    resources = primitive("web"), resource("mail", "ocf:heartbeat:MailTo")
    op_defaults = [pairs(META, "timeout=1s", element("rsc_expression", type="MailTo"))]
    assert found(*resources, op_defaults=op_defaults) == {("timeout=1s", "op_defaults", "mail")}


def test_a_group_inherits_ordered_from_its_clone():
    assert found(clone("all", primitive("web"), ordered="false")) == set()
    both = clone("all", group("both", primitive("db"), primitive("web")), ordered="false")
    assert found(both) == {("ordered=false", "all", "both")}


def test_only_some_agents_can_be_unique_clones():
    agents = {"vip": "ocf:heartbeat:IPaddr2", "web": "ocf:heartbeat:apache"}
    clones = [clone(f"{name}s", resource(name, agents[name]), globally_unique="true") for name in agents]
    assert found(*clones) == {("globally-unique=true", "webs", "web")}


def test_only_some_agents_can_migrate():
    resources = resource("vm", "ocf:heartbeat:VirtualDomain"), resource("vip", "ocf:heartbeat:IPaddr2")
    defaults = [options(META, {"allow_migrate": "true"})]
    assert found(*resources, defaults=defaults) == {("allow-migrate=true", "rsc_defaults", "vip")}


@pytest.mark.parametrize(
    ("operations", "reported"),
    [
        ([op("stop", on_fail="ignore")], "on-fail=ignore"),
        ([op("promote", on_fail="block")], "on-fail=block"),
        ([op("monitor", "10s"), op("monitor", "1min", on_fail="stop")], "on-fail=stop"),
        ([op("monitor", "10s", on_fail="block"), op("monitor", "1min", on_fail="fence")], None),
        ([op("monitor", "10s"), op("monitor", "11s", role="Promoted", on_fail="block")], None),
        ([op("start", timeout="500ms")], "timeout=500ms"),
        ([op("monitor", "10s", timeout="1s", enabled="false")], None),
        ([op("monitor", "10s", pairs(PARAMETERS, "OCF_CHECK_LEVEL=20"))], None),
        ([op("start", "0", pairs(PARAMETERS, "timeout=90s"))], "timeout"),
    ],
)
def test_an_operation_touches_its_primitive(operations, reported):
    assert found(with_operations(*operations)) == ({(reported, "web", "web")} if reported else set())


@pytest.mark.parametrize(
    ("setting", "is_reported"),
    [("pcmk_host_list=n1", True), ("pcmk_delay_max=0", False), ("pcmk_action_limit=3", False)],
)
def test_a_value_that_differs_between_nodes_is_not_modelled(setting, is_reported):
    device = resource("pdu", "fence_apc")
    device.append(pairs(PARAMETERS, setting, expression("#uname", "eq", "n2")))
    assert found(device) == ({(setting, "pdu", "pdu")} if is_reported else set())


@pytest.mark.parametrize(
    ("date", "can_change"),
    [
        (element("date_expression", element("date_spec", hours="2-3"), operation="date_spec"), True),
        (element("date_expression", operation="in_range", start="2031-01-01", end="2031-01-02"), True),
        (
            element(
                "date_expression", element("duration", years=2), operation="in_range", start="2029-01-01"
            ),
            True,
        ),
        (element("date_expression", operation="lt", end="2029-01-01"), False),
        (element("date_expression", operation="gt", start="2029-01-01"), False),
    ],
)
def test_a_rule_on_the_date_counts_until_it_has_passed(date, can_change):
    cib = configuration(primitive("web", pairs(META, "is-managed=false", date)))
    assert [dated[1:] for dated in dated_sets(cib)] == [("is-managed", "web")] * can_change
