"""The audit's predictions against real agents. ci/corpus/audit_real.py has the larger sample."""

import pytest

from ci.corpus.audit_real import compare, read_cases, record

pytestmark = pytest.mark.minutes(4)


@pytest.mark.parametrize(
    ("design", "failure"),
    [("paf", "node-node1"), ("redis", "start-node1-address"), ("apache", "stop-node1-address")],
)
def test_the_service_moves_as_predicted(make_lab, design, failure):
    case = next(case for case in read_cases() if (case.design, case.failure) == (design, failure))
    [result] = record([case], make_lab("t-real-agents").name)
    [address] = [instance for instance in result.after if instance.resource == "address"]
    assert address.node != "node1"
    assert compare(result) == []
