"""The pure functions of a client's history."""

import json

import pytest

from labctl.client import history
from labctl.client.history import AnswerPeriod, ClientRequest, Gap, RequestLog, WriteCheck

REQUESTS = (
    ClientRequest(1, 100.0, 100.1, "acknowledged"),
    ClientRequest(2, 100.5, 100.6, "acknowledged"),
    ClientRequest(3, 101.0, 106.0, "timeout"),
    ClientRequest(4, 101.5),
    ClientRequest(5, 103.0, 103.1, "acknowledged"),
)


def test_the_log_pairs_requests_with_their_ends():
    log = RequestLog()
    lines = [["sent", 1, 5.0], ["sent", 2, 6.0], ["sent", 3, 7.0], ["acknowledged", 2, 7.5]]
    for line in [*lines, ["acknowledged", 2, 7.9], ["refused", 1, 8.0, "no"], ["refused", 3, 9.0]]:
        log.add(json.dumps(line))
    assert log.requests() == (
        ClientRequest(1, 5.0, 8.0, "refused", "no"),
        ClientRequest(2, 6.0, 7.5, "acknowledged"),
        ClientRequest(3, 7.0, 9.0, "refused", "no"),
    )
    assert (log.last_acknowledged, log.last_failure) == (6.0, "no")
    log.add("ssh: connection lost")
    assert "connection lost" in log.last_failure


@pytest.mark.parametrize(
    ("stored", "expected"),
    [
        ({0, 1, 2, 5}, WriteCheck()),
        ({0, 1, 2, 3, 4, 5}, WriteCheck()),
        ({0, 1, 3, 5}, WriteCheck(lost=(2,))),
        ({1, 2, 5}, WriteCheck(lost=(0,))),
        ({0, 1, 2, 5, 6}, WriteCheck(unexpected=(6,))),
    ],
    ids=[
        "unknown ones are missing",
        "unknown ones are stored",
        "lost",
        "an earlier one is lost",
        "never sent",
    ],
)
def test_the_set_check(stored, expected):
    assert history.check_writes(REQUESTS, stored, earlier={0}) == expected


def test_the_outage_is_the_longest_time_between_acknowledgements():
    assert history.longest_outage(REQUESTS, 100.0, 104.0) == Gap(100.6, 103.1)


def test_the_time_before_the_first_and_after_the_last_acknowledgement_counts():
    assert history.outages(REQUESTS, 98.0, 115.0) == [Gap(98.0, 100.1), Gap(100.6, 103.1), Gap(103.1, 115.0)]
    assert history.longest_outage([], 100.0, 115.0).seconds == 15


def test_periods_end_at_an_outage_and_at_another_answer():
    def answer_of(request):
        return "a" if request.number == 1 else "b"

    served = [
        AnswerPeriod("a", 100.1, 100.1),
        AnswerPeriod("b", 100.1, 100.6),
        AnswerPeriod(None, 100.6, 103.1),
        AnswerPeriod("b", 103.1, 103.1),
    ]
    assert history.periods(REQUESTS, answer_of, 100.1, None) == served
    assert history.periods(REQUESTS, answer_of, 100.1, 105.0) == [*served, AnswerPeriod(None, 103.1, 105.0)]
