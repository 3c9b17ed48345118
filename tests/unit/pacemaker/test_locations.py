"""Location constraints as the checks see them, from the configuration alone."""

from __future__ import annotations

import pytest

from labctl.pacemaker.cib.elements import INFINITY
from labctl.pacemaker.cib.policy import parse_cib, parse_configuration

CIB = """<configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>
<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>
<primitive id="fence" class="stonith" type="fence_dummy"/>
<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
</resources><constraints>{}</constraints></configuration>"""
EXPIRED = '<date_expression operation="lt" end="2020-01-01"/>'


def name_is(operation, node):
    return f'<expression attribute="#uname" operation="{operation}" value="{node}"/>'


def rule(*parts, score='score="-INFINITY"'):
    return f"<rule {score}>{''.join(parts)}</rule>"


def location(*rules, resource="web"):
    return f'<rsc_location id="l" rsc="{resource}">{"".join(rules)}</rsc_location>'


@pytest.mark.parametrize(
    ("constraint", "banned"),
    [
        ('<rsc_location id="l" rsc="web" node="A" score="-INFINITY"/>', {"a"}),
        ('<rsc_location id="l" rsc-pattern="^we" node="a" score="-INFINITY"/>', {"a"}),
        ('<rsc_location id="l" rsc-pattern="!^we" node="a" score="-INFINITY"/>', set()),
        (location(rule(name_is("ne", "a"))), {"b", "far"}),
        (location(rule(name_is("eq", "a"), score='score="5"'), rule(name_is("eq", "b"))), {"b"}),
        (location(rule(name_is("eq", "a"), EXPIRED)), set()),
        (location(rule('<expression attribute="pingd" operation="not_defined"/>')), set()),
        (location(rule(name_is("eq", "a"), score='score-attribute="pingd"')), set()),
    ],
)
def test_certain_bans(constraint, banned):
    locations = parse_configuration(CIB.format(constraint)).locations
    certain = [score for score in locations if score.resource == "web" and not score.conditional]
    assert {score.node for score in certain if score.score == -INFINITY} == banned


def test_a_rule_about_an_attribute_may_allow_any_node_but_one_about_a_name_does_not():
    allowing = 'score="10"'
    by_attribute = location(rule('<expression attribute="site" operation="defined"/>', score=allowing))
    by_name = location(rule(name_is("ne", "a"), score=allowing))
    for constraint, allowed in ((by_attribute, [True, True]), (by_name, [False, True])):
        policy = parse_configuration(CIB.format(constraint))
        assert [policy.allows(["web"], node) for node in "ab"] == allowed


@pytest.mark.parametrize(("lifetime", "banned"), [("", ("a",)), (EXPIRED, ())])
def test_a_fence_device_is_not_banned_by_a_ban_that_may_have_expired(lifetime, banned):
    [device] = parse_cib(CIB.format(location(rule(name_is("eq", "a"), lifetime), resource="fence"))).devices
    assert device.banned == banned
