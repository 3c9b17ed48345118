"""The command that the course recommends for checking a node's name."""

import re

from tests.rig.driver import ROOT

EXERCISES = ROOT / "labctl/course/exercises"


def test_the_course_asks_for_the_ipv4_address_of_a_node():
    """`getent hosts` asks for IPv6 first. On Enterprise Linux, nss-myhostname answers that with fe80::…."""
    paths = [EXERCISES / "day1/names.yaml", *EXERCISES.glob("examples/*.yaml")]
    text = "".join(path.read_text(encoding="utf-8") for path in paths)
    assert set(re.findall(r"getent (a?hosts\w*)", text)) == {"ahostsv4"}
