"""Lessons, drills, the page's timeline, `status` and `why` tell the same story about one fault."""

import pytest

from labctl.api.course.tester import STUDENT
from labctl.api.why import overview
from labctl.base.paths import state_root
from labctl.base.times import epoch
from tests.rig.web import serving


def last_incident(lab):
    """From a page that is opened only afterwards."""
    with serving(lab.name) as server, server.events() as events:
        events.until("state", lambda state: not state["connecting"])
        timeline = events.until(
            "timeline", lambda found: any(item["done"] for item in found["failovers"][-1:])
        )
    # The server does not share the tester's context, and has put a record into the default directory.
    (state_root() / "students" / f"{STUDENT}.json").unlink(missing_ok=True)
    return timeline["failovers"][-1]


def assert_the_same_outage(lab, resource, seconds):
    shown = last_incident(lab)
    # A drill ends by stopping its service, which is an intended incident.
    explained = [incident for incident in overview(lab).incidents if not incident.intended][-1]
    assert (shown["outcome"], shown["outage"]) == ("failover", seconds)
    assert epoch(explained.time) == pytest.approx(shown["start"], abs=0.002)
    assert resource in [downtime.resource for downtime in explained.downtime]
    assert explained.outage.measured
    assert f"{seconds:g} s" in explained.summary
    assert explained.outage.seconds == seconds == pytest.approx(sum(explained.outage.steps.values()))


def assert_the_lessons_outage(lab):
    """After the experiment of concepts/failover, whose result a second prediction returns."""
    assert_the_same_outage(lab, "shop", lab.course().predict(2).measured.outage)
    assert lab.status().cluster.duplicates == []


def assert_split_brain_is_no_failover(lab):
    """After the experiment of concepts/two-owners."""
    status = lab.status()
    assert {item.resource: len(item.nodes) for item in status.cluster.duplicates} == {"vip": 2, "shop": 2}
    assert lab.why("shop").reasons[0].message.startswith("Running twice")
    assert overview(lab).reasons[0].message == status.alarm
    shown = last_incident(lab)
    assert (shown["outcome"], shown["outage"]) == ("twice", None)
