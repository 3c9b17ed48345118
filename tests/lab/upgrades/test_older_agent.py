"""An Incus instance keeps its labctl. Its agent must exchange the student's record with a newer gateway."""

import sys
import tarfile

import pytest

from ci.testing.checkouts import check_out
from labctl import Context
from labctl.api.course import students
from labctl.classroom.incus.connection import AgentEndpoint, run_task
from labctl.classroom.record import LabSettings
from labctl.classroom.tasks import ClassLabSpec, Remove
from tests.rig import records
from tests.rig.releases import RELEASES

pytestmark = pytest.mark.minutes(1)

LAB = "t-older-agent"
SPEC = ClassLabSpec(settings=LabSettings(nodes=2), courses=(), language="en")
# The agents of 0.2.0 and earlier use tarfile's filters, which Debian 12's Python lacks.
WITH_AGENTS = [release for release in RELEASES if release.has_classes][
    0 if hasattr(tarfile, "data_filter") else 2 :
]


@pytest.mark.parametrize("release", WITH_AGENTS, ids=lambda release: release.commit)
def test_both_sides_get_every_pass(release, tmp_path):
    source = check_out(release.commit, tmp_path / "source").source
    gateway, instance = Context(state_dir=tmp_path / "gateway"), Context(state_dir=tmp_path / "instance")
    with gateway.active():
        records.store(LAB, records.passed_attempt("day1/ssh"))
        older_record = students.dump(gateway, LAB, as_summaries=True).replace(b"day1/ssh", b"day1/time")
        (instance.state_dir / "students").mkdir(parents=True)
        (instance.state_dir / "students" / f"{LAB}.json").write_bytes(older_record)
        argv = [
            "sh",
            "-c",
            'cd "$1" && cat | "$0" -m labctl.classroom.incus.agent | cat',
            sys.executable,
            str(source),
        ]
        for _ in range(2):
            run_task(
                AgentEndpoint("instance", argv, {"LABCTL_STATE": str(instance.state_dir)}, LAB, SPEC),
                Remove(),
            )
    for side in (gateway, instance):
        attempts = students.record(side, LAB).attempts
        assert sorted((entry.exercise, entry.result) for entry in attempts) == [
            ("day1/ssh", "passed"),
            ("day1/time", "passed"),
        ]
