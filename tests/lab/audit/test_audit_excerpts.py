"""The excerpts of a large cluster give the predictions of the whole, from a fixed amount of work each."""

import os
from itertools import pairwise
from random import Random

import pytest

from labctl.api.audit import audit_saved
from labctl.base.context import Context
from labctl.diagnose.audit import excerpts
from labctl.diagnose.audit.simulation import batches
from tests.rig.cib_states import (
    clone,
    colocation,
    element,
    group,
    location,
    monitor,
    order,
    primitive,
    section,
)
from tests.rig.flawed_clusters import NODES, FlawedCluster

pytestmark = pytest.mark.minutes(2)

SEED = os.environ.get("LABCTL_TEST_SEED") or "1"
OPERATIONS = ["monitor", "start", "stop"]
ANCHORS = [location(name, "n1", 10) for name in ("store", "front", "other")]


@pytest.fixture
def audit(image, tmp_path, monkeypatch):
    """Returns the result, and the number of bytes that the scheduler has read."""

    def run(parts, *, large_cluster):
        sizes, transitions = [], batches.transitions

        def counted(runner, cibs, timeout):
            sizes.extend(map(len, cibs))
            return transitions(runner, cibs, timeout)

        file = FlawedCluster(more=[*ANCHORS, *parts]).save(tmp_path / "cib.xml")
        with monkeypatch.context() as patch:
            patch.setattr(excerpts, "LARGE_CLUSTER", large_cluster)
            patch.setattr(batches, "transitions", counted)
            family = image.rpartition(":")[2]
            return audit_saved(Context(), file, family=family, kinds=OPERATIONS, proofs=False), sum(sizes)

    return run


def random_primitive(random, name, stickiness):
    on_fail = random.choice(["restart", "restart", "restart", "block", "stop", "fence", "standby"])
    check = element("op", name="monitor", interval=random.choice(["10s", "1min"]), on_fail=on_fail)
    stop = element("op", name="stop", interval=0, timeout=random.choice(["20s", "90s"]))
    meta = {"resource_stickiness": stickiness, "migration_threshold": random.choice([1, 3])}
    return primitive(name, section("operations", check, stop), **meta)


def random_parts(random, stickiness):
    names = [f"app{number}" for number in range(5)]
    parts = [clone("agents", random_primitive(random, "agent", 1))]
    for name in names:
        members = [
            random_primitive(random, f"{name}-{part}", stickiness) for part in range(random.randint(1, 2))
        ]
        parts.append(group(name, *members))
        nodes = random.sample(NODES, random.randint(0, 2))
        parts += [location(name, node, random.choice([50, 50, 500, "-INFINITY"])) for node in nodes]
    for first, second in pairwise(["agents", *names]):
        links = [
            colocation(second, first),
            colocation(second, first, -200),
            order(first, second),
            order(first, second, kind="Optional"),
        ]
        if random.random() < 0.5:
            parts.append(random.choice(links))
    return parts


def predictions(result):
    return {
        (scenario.key, service.id): service for scenario in result.scenarios for service in scenario.services
    }


@pytest.mark.parametrize(("number", "stickiness"), [(0, 100), (1, 100), (2, 1), (3, 0)])
def test_excerpts_predict_what_the_whole_cluster_does(audit, number, stickiness):
    parts = random_parts(Random(f"{SEED} {number}"), stickiness)  # noqa: S311
    (whole, whole_bytes), (short, short_bytes) = (audit(parts, large_cluster=size) for size in (1000, 0))
    assert short_bytes < whole_bytes
    assert (short.findings, short.verdicts) == (whole.findings, whole.verdicts)
    expected, found = predictions(whole), predictions(short)
    assert found.keys() == expected.keys()
    for key, exact in expected.items():
        fields = {"outcome", "outage", "causes", "conditions"}
        assert found[key].model_dump(include=fields) == exact.model_dump(include=fields), key
        assert {*exact.nodes} <= {*found[key].nodes, *found[key].alternatives}, key


def test_the_schedulers_input_grows_no_faster_than_the_cluster(audit):
    def work(count):
        names = [f"app{number}" for number in range(count)]
        parts = [primitive(name, monitor(), resource_stickiness=100) for name in names]
        return audit(parts, large_cluster=0)[1]

    assert work(24) <= 4 * work(6)
