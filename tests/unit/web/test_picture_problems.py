"""The problems that the page's headline names, for generated states."""

import pytest

from tests.rig import page_states as states

MEMBERS = states.names(3)


@pytest.mark.parametrize(
    ("down", "code"),
    [
        ([("node2", "node1"), ("node3", "node1")], "silent"),  # node1's last report is from before its end
        ([("node2", "node1"), ("node1", "node2")], "link"),
    ],
)
def test_a_link_is_blamed_only_if_both_ends_report_it(down, code):
    lab = states.lab(states.cluster("lab", MEMBERS, states.side(MEMBERS, []), down=down))
    assert [problem.code for problem in lab.diagnosis] == [code]


def test_a_split_without_any_quorum_says_so():
    headline = states.tie().diagnosis[0]
    assert (headline.code, "quorum" in headline.message) == ("split", True)
