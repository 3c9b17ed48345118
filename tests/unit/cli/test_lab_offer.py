"""The questions that `exercise` asks before it creates or powers off a lab. No lab is started."""

import pytest

from labctl import Lab
from labctl.api import up
from labctl.api.common.handle import LabHandle
from labctl.api.course import free_memory, results
from labctl.api.course.following import lab_change
from labctl.base.errors import FAILED, HOST_LACKS, OK, USAGE, HostLacks
from labctl.base.paths import lab_paths
from labctl.cli.main import run
from labctl.cli.output import console, course_output
from labctl.course.records import progress
from labctl.host import acceleration, capacity
from labctl.lab import memory_use
from tests.rig.errors import refuses

GFS2 = ["exercise", "day3/gfs2"]


class Host:
    """A host with KVM, on which every lab holds 1200 MiB, and a new one fails to start."""

    def __init__(self):
        self.available, self.running, self.events, self.answer = 16_000, set(), [], None

    def add_lab(self, name, **state):
        lab_paths(name).root.mkdir(parents=True)
        progress.update(lab_paths(name), **state)
        self.running.add(name)

    def confirm(self, _question):
        self.events.append("asked")
        return self.answer

    def power_off(self, lab, **_options):
        self.events.append(f"off {lab.name}")

    def power_on(self, lab, _timeout):
        self.events.append(f"on {lab.name}")

    def up(self, lab, **_options):
        self.events.append(f"up {lab.name}")
        raise HostLacks("No QEMU.", code="host.program_missing")


@pytest.fixture
def host(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    for name in ("LABCTL_COURSE", "LABCTL_LAB", "LABCTL_INVOKED_AS"):
        monkeypatch.delenv(name, raising=False)
    fake = Host()
    monkeypatch.setattr(
        capacity, "read_host", lambda _: capacity.HostCapacity(8000, fake.available, 99_000, 4)
    )
    monkeypatch.setattr(acceleration, "unusable", lambda *_: "")
    monkeypatch.setattr(memory_use, "held_mib", lambda _: 1200)
    monkeypatch.setattr(LabHandle, "running", property(lambda lab: lab.name in fake.running))
    monkeypatch.setattr(console, "can_ask", lambda: fake.answer is not None)
    monkeypatch.setattr(console, "confirm", fake.confirm)
    monkeypatch.setattr(free_memory, "down", fake.power_off)
    monkeypatch.setattr(free_memory, "power_on", fake.power_on)
    monkeypatch.setattr(up, "up", fake.up)
    return fake


def test_only_a_terminal_is_offered_a_first_lab(host, capsys):
    refuses(capsys, [*GFS2, "--yes"], USAGE, "lab.not_found")
    host.answer = False
    refuses(capsys, ["exercise", "day3/gsf2"], USAGE, "exercise.not_found")
    assert host.events == []
    assert run(GFS2) == OK
    assert host.events == ["asked"]


def test_no_is_an_answer_and_names_an_exercise_for_this_lab(host, capsys):
    host.add_lab("default")
    host.answer, host.available = False, 3000
    assert run(GFS2) == OK
    assert host.events == ["asked"]
    assert "day3/apache" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("available", "power_off"), [(4500, []), (3000, ["vm-2"]), (1800, ["vm-2", "default"])]
)
def test_as_few_labs_as_possible_are_powered_off_and_only_the_students(host, available, power_off):
    host.add_lab("default")
    host.add_lab("vm-2", owner="root")
    host.add_lab("vm-3", owner="lee")
    host.add_lab("work", owner="root")
    host.available = available
    assert Lab().course().offer("day3/gfs2").power_off == power_off


@pytest.mark.parametrize(("available", "power_off"), [(3000, []), (1000, ["vm"]), (100, ["vm"])])
def test_the_way_back_powers_the_machines_off_if_memory_is_short(host, available, power_off):
    host.add_lab("default", active="day3/apache")
    host.add_lab("vm", home="default", active="day3/gfs2")
    host.available, host.running = available, {"vm"}
    offer = lab_change(Lab().course(), "day3/apache")
    assert (offer.lab, offer.resumes, offer.power_off) == ("default", True, power_off)


def test_yes_alone_powers_nothing_off(host, capsys):
    host.add_lab("default")
    host.available = 3000
    refuses(capsys, [*GFS2, "--yes"], HOST_LACKS, "exercise.no_capacity")
    host.available = 2000
    refuses(capsys, [*GFS2, "--power-off"], HOST_LACKS, "exercise.no_capacity")
    assert host.events == []


def test_one_question_covers_the_power_off_which_a_failure_undoes(host, capsys):
    host.add_lab("default")
    host.answer, host.available = True, 3000
    refuses(capsys, GFS2, HOST_LACKS, "host.program_missing")
    assert host.events == ["asked", "off default", "up vm", "on default"]


def test_a_failed_test_of_kvm_leads_to_the_power_off_that_emulation_needs(host, capsys, monkeypatch):
    def emulate(_lab, **_options):
        monkeypatch.setattr(acceleration, "unusable", lambda *_: "no KVM")
        raise HostLacks("Not enough memory.", code="host.not_enough_memory")

    host.add_lab("default")
    host.available = 4000
    monkeypatch.setattr(up, "up", emulate)
    assert run([*GFS2, "--yes"]) == HOST_LACKS
    assert "--power-off" in capsys.readouterr().err


@pytest.mark.parametrize("answer", [True, None])
def test_a_host_of_another_architecture_gets_no_offer(host, capsys, monkeypatch, answer):
    host.add_lab("default")
    host.answer, host.available = answer, 3000
    monkeypatch.setattr("platform.machine", lambda: "aarch64")
    for consent in ([], ["--yes"], ["--power-off"], ["--other-lab", "mine"]):
        refuses(capsys, [*GFS2, *consent], HOST_LACKS, "vm.unsupported")
    assert host.events == []
    listed = Lab().course().exercises().exercises
    assert (
        {entry.id for entry in listed if entry.unsupported} == {e.id for e in listed if e.machines} != set()
    )


def test_the_launcher_has_one_code_for_machines_that_do_not_start(host, capsys, monkeypatch):
    host.add_lab("default")
    monkeypatch.setenv("LABCTL_INVOKED_AS", "./lab")
    refuses(capsys, [*GFS2, "--yes"], FAILED, "exercise.lab_not_started")


def test_ssh_names_the_lab_of_the_active_exercise(host, capsys):
    host.add_lab("default")
    host.add_lab("vm", home="default", active="day3/gfs2")
    host.running.clear()
    run(["ssh", "node2"])
    assert "ssh node2 --lab vm" in capsys.readouterr().err
    progress.update(lab_paths("vm"), active="")
    run(["ssh", "node2"])
    assert "--lab vm" not in capsys.readouterr().err


@pytest.mark.parametrize(("answer", "command"), [(True, "exercise day3`"), (None, "exercise day3 --yes`")])
def test_the_rest_of_the_day_is_suggested_before_the_next_day(host, capsys, monkeypatch, answer, command):
    """On a terminal, the suggested command asks, and so states the time and the memory."""
    host.answer = answer
    gfs2 = results.Unavailable(id="day3/gfs2", needs="virtual machines", lab="vm", command="")
    day4 = results.Suggestion(target="day4", command="labctl exercise day4")
    following = results.NextSteps(day="day3", day_complete=True, skipped=[gfs2], suggestions=[day4])
    passed = results.Debrief(
        lab="default", exercise="day3/tomcat", title="", history={}, solution=[], lesson=None
    )
    course_output.success(passed, following, "default")
    printed = " ".join(capsys.readouterr().out.split())
    assert printed.index(command) < printed.index(day4.command)
