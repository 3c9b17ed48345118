"""Random sequences of commands, reboots of the host, kills of labctl and Ctrl-C never lose the user's work.

After each step, the lab is compared with tests/rig/lab_model.py. LABCTL_TEST_LIFE_STEPS makes the run longer.
"""

# ruff: noqa: T201 (the output of a failure is the sequence of steps)
import math
import os
import sys
import time
from dataclasses import replace
from functools import partial

import pytest
from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.errors import Flaky
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule, run_state_machine_as_test

from labctl.base.errors import BUG, FAILED, INTERRUPTED
from labctl.course import progress
from tests.rig import lab_model as model
from tests.rig.rebootable_host import STUDENT, rebootable_host
from tests.rig.releases import SEED
from tests.rig.small_course import EXERCISE, IS_BLOCKED, UNBLOCK, write_course
from tests.rig.terminal import CTRL_C

pytestmark = pytest.mark.minutes(3)
STEPS = int(os.environ.get("LABCTL_TEST_LIFE_STEPS", "24"))
STEPS_PER_EXAMPLE = 8
LAB, SECOND = "t-life", "t-life-second"
EXERCISES = (EXERCISE, "extra/other")
LAB_FILE = """\
services:
  node1: &node {{build: ./image, environment: {{EDITION: '{edition}'}}}}
  node2: *node
"""
LOOK = f"""
echo "$(tr '\\0' '\\n' </proc/1/environ | sed -n 's/^EDITION=//p')"; cat /opt/edition
echo "$(cat /root/work)"; echo "$(cat /tmp/work)"
dd if=/dev/sdb bs=4096 count=1 iflag=direct status=none | tr -d '\\0'; echo
{IS_BLOCKED} >/dev/null && echo fault || echo sound
"""
WRITE_DISK = "printf %s $0 | dd of=/dev/sdb bs=4096 conv=sync,fsync status=none"
OF_COURSE = {"fresh", "before-course"}
RESCUE, KEPT_RESCUES = "before-up-", 3

# When labctl is stopped, in percent of the command's usual duration, and how.
STOPS = st.tuples(st.integers(20, 95), st.sampled_from(["Ctrl-C", "kill", "Ctrl-C", "kill and reboot"]))
KILLS = st.one_of(st.none(), STOPS)
CHOICES = st.integers(0, 9)


def rescue_number(name):
    return int(name.removeprefix(RESCUE)) if name.startswith(RESCUE) else 0


class Life:
    """One lab and the states that it may be in. It lasts through all examples, which enable different rules.

    Nothing that is drawn depends on the lab, because the effect of a kill cannot be replayed.
    """

    def __init__(self, host, directory, image):
        self.host, self.lab, self.image = host, host.lab(LAB), image
        self.directory = directory
        self.course = directory / "course"
        for name in EXERCISES:
            write_course(
                self.course, exercise=name, start="fresh", unless=IS_BLOCKED, volatile=True, breaks="open"
            )
        self.steps, self.seconds, self.failure = 0, {}, None
        self.edition, self.created, self.ignored = (0, 0), {}, set()
        self.write_files()
        family = image.rpartition(":")[2]
        self.options = ("--file", directory / "lab.yaml", "--family", family)
        host.labctl("up", "--lab", LAB, *self.options, "--storage", "userspace")
        self.states = {model.State()}

    @property
    def state(self):
        """After compare(), the states differ only in what cannot be seen."""
        return next(iter(self.states))

    def write_files(self):
        build = self.directory / "image"
        build.mkdir(exist_ok=True)
        (self.directory / "lab.yaml").write_text(LAB_FILE.format(edition=self.edition[0]))
        (build / "Containerfile").write_text(f"FROM {self.image}\nCOPY edition /opt/\n")
        (build / "edition").write_text(f"{self.edition[1]}\n")

    def apply(self, stages):
        self.states = {list(stages(state))[-1] for state in self.states}

    def command(self, stages, *words, kill=None, lab=LAB, exit_code=0):
        """Run labctl, or kill it and recover as the user would."""
        kind = (lab, *words[: 2 if words[0] == "snapshot" else 1])
        words = (*words, "--lab", lab, *(() if words[0] == "check" else ("--wait", "60"))) if lab else words
        print(f"  labctl {' '.join(map(str, words))}", f"(kill: {kill})" if kill else "")
        if kill is None:
            began = time.monotonic()
            result = self.host.labctl(*words, check=False)
            assert result.rc == exit_code, result.describe()
            self.seconds[kind] = time.monotonic() - began
            self.apply(stages)
            return
        percent, how = kill
        stop = self.interrupt if how == "Ctrl-C" else self.host.kill_labctl
        stop(*words, after=self.seconds.get(kind, 5) * percent / 100)
        self.states |= {stage for state in self.states for stage in stages(state)}
        if how == "kill and reboot":
            self.reboot()
        if lab == SECOND:
            self.command(model.unchanged, "down", lab=SECOND)
        self.up()

    def interrupt(self, *words, after):
        with self.host.on_terminal(*words) as terminal:
            terminal.read(after)
            terminal.type(CTRL_C)
            assert terminal.end() != BUG, terminal.output

    def up(self, kill=None):
        self.command(partial(model.up, edition=self.edition), "up", kill=kill)

    def ensure_running(self):
        if not self.state.running:
            self.up()
            self.compare()

    def reboot(self):
        print("  reboot of the host")
        self.host.reboot()
        self.apply(model.crash)

    def on(self, node, script, *arguments):
        return self.lab.node(node).run("sh", "-c", script, *arguments, timeout=120).stdout

    def compare(self):
        """Keep the states that agree with the lab. There must be one."""
        self.adopt_rescue(self.follow_snapshots())
        self.drop_displaced_rescues()
        seen = self.observe()
        matching = {state for state in self.states if self.expected(state) == seen}
        assert matching, f"found    {seen}" + "".join(f"\nexpected {self.expected(s)}" for s in self.states)
        self.states = matching

    def follow_snapshots(self):
        """Returns the new automatic ones, oldest first. `up` uses the name of a deleted one again."""
        listing = self.lab.list_snapshots()
        assert listing.damaged == []
        earlier, self.created = self.created, {entry.name: entry.created for entry in listing.snapshots}
        new = {name for name, created in self.created.items() if earlier.get(name) != created}
        self.ignored -= new
        return sorted(filter(rescue_number, new), key=rescue_number)

    def adopt_rescue(self, new):
        """Add the snapshot that `up` made before it recreated nodes. After a kill, it may make a second."""
        rescuing = {state for state in self.states if state.rescued}
        assert rescuing or not new, f"unexpected snapshots: {new}"
        self.states -= rescuing
        if new:
            self.states = {replace(s.with_snapshot(new[0], s.rescued), rescued=None) for s in rescuing}
            self.ignored.update(new[1:])
        assert self.states, "the nodes were recreated, and no snapshot has their old state"

    def drop_displaced_rescues(self):
        """`up` may delete its snapshot if it has made three newer ones."""
        numbers = sorted(filter(None, map(rescue_number, self.created)))
        if len(numbers) >= KEPT_RESCUES:
            for number in range(1, numbers[0]):
                self.apply(partial(model.delete_snapshot, name=f"{RESCUE}{number}"))

    def observe(self):
        with self.host.context.active():
            record = progress.load(self.lab.paths, STUDENT)
        seen = {
            "running": self.lab.running,
            "snapshots": sorted(self.created.keys() - self.ignored - OF_COURSE),
            "open": record.active,
            "passed": {name for name in EXERCISES if record.of(name).passed},
        }
        if seen["running"]:
            seen |= {node: self.on(node, LOOK).splitlines() for node in ("node1", "node2")}
        return seen

    @staticmethod
    def expected(state):
        seen = {
            "running": state.running,
            "snapshots": sorted(name for name, _ in state.snapshots),
            "open": state.attempt.exercise if state.attempt else "",
            "passed": state.passed,
        }
        if state.running:
            content = state.content
            common = [*map(str, content.edition), content.file]
            seen["node1"] = [*common, content.temporary, content.disk, "fault" if content.fault else "sound"]
            seen["node2"] = [*common, "", content.disk, "sound"]
        return seen


class Commands(RuleBasedStateMachine):
    def __init__(self, life):
        super().__init__()
        self.life = life
        if life.failure:  # Hypothesis replays a failed example, but the lab has changed since its start
            raise life.failure

    def teardown(self):
        if isinstance(error := sys.exception(), Exception):
            self.life.failure = error

    def begin(self, name):
        life = self.life
        life.steps += 1
        print(f"{time.strftime('%T')} step {life.steps}: {name}")
        return life, f"s{life.steps}"

    @invariant()
    def the_lab_agrees_with_the_model(self):
        self.life.compare()

    @rule()
    def change_files_on_the_nodes(self):
        life, value = self.begin("write to the nodes")
        life.ensure_running()
        life.on("node1", "echo $0 | tee /root/work /tmp/work", value)
        life.on("node2", "echo $0 >/root/work", value)
        life.states = {state.with_content(file=value, temporary=value) for state in life.states}

    @rule(node=st.sampled_from(["node1", "node2"]))
    def write_to_a_shared_disk(self, node):
        life, value = self.begin("write to a shared disk")
        life.ensure_running()
        life.on(node, WRITE_DISK, value)
        life.states = {state.with_content(disk=value) for state in life.states}

    @rule(kill=KILLS)
    def create_a_snapshot(self, kill):
        life, name = self.begin("create a snapshot")
        life.command(partial(model.create_snapshot, name=name), "snapshot", "create", name, kill=kill)

    @rule(choice=CHOICES, kill=KILLS)
    def restore_a_snapshot(self, choice, kill):
        self.use_a_snapshot("restore", model.restore_snapshot, choice, kill)

    @rule(choice=CHOICES, kill=KILLS)
    def delete_a_snapshot(self, choice, kill):
        self.use_a_snapshot("delete", model.delete_snapshot, choice, kill)

    def use_a_snapshot(self, verb, stages, choice, kill):
        if not self.life.state.snapshots:
            self.create_a_snapshot(None)
        life, _ = self.begin(f"{verb} a snapshot")
        name, _ = life.state.snapshots[choice % len(life.state.snapshots)]
        life.command(partial(stages, name=name), "snapshot", verb, name, kill=kill)

    @rule(kill=KILLS)
    def power_off(self, kill):
        life, _ = self.begin("power off")
        life.command(model.power_off, "down", "--keep", kill=kill)

    @rule(kill=KILLS)
    def up(self, kill):
        life, _ = self.begin("up")
        life.up(kill)

    @rule()
    def reboot_the_host(self):
        life, _ = self.begin("reboot the host")
        life.reboot()

    @rule(exercise=st.sampled_from(EXERCISES), kill=KILLS)
    def start_an_exercise(self, exercise, kill):
        life, _ = self.begin("start an exercise")
        stages = partial(model.start_exercise, attempt=model.Attempt(exercise, life.steps))
        life.command(stages, "exercise", exercise, "--reset", "--course", life.course, kill=kill)

    def ensure_an_exercise(self):
        if not self.life.state.attempt:
            self.start_an_exercise(EXERCISE, None)
            self.life.compare()

    @rule(kill=KILLS)
    def continue_the_other_exercise(self, kill):
        self.ensure_an_exercise()
        state = self.life.state
        [other] = set(EXERCISES) - {state.attempt.exercise}
        if not (name := state.offer(other)):
            self.start_an_exercise(other, kill)
            return
        life, _ = self.begin("continue the other exercise")
        stages = partial(model.restore_snapshot, name=name)
        life.command(stages, "exercise", other, "--continue", "--course", life.course, kill=kill)

    @rule(kill=KILLS)
    def finish_the_exercise(self, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("finish the exercise")
        life.command(model.finish, "finish", kill=kill)

    @rule(keys=st.sampled_from(["\n", "n\n", CTRL_C]))
    def decline_to_remove_the_lab(self, keys):
        if self.life.state.finished or not self.life.state.attempt:
            self.start_an_exercise(EXERCISE, None)
        life, _ = self.begin("decline to remove the lab")
        with life.host.on_terminal("down", "--lab", LAB) as terminal:
            terminal.answer(keys)
            assert terminal.end() == (INTERRUPTED if keys == CTRL_C else FAILED), terminal.output

    @rule(repairs=st.booleans(), checks=st.booleans(), kill=KILLS)
    def work_on_the_exercise(self, repairs, checks, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("work on the exercise")
        life.ensure_running()
        if repairs and life.state.content.fault:
            life.on("node1", UNBLOCK)
            life.states = {state.with_content(fault=False) for state in life.states}
        if checks or not repairs:
            life.command(model.check, "check", kill=kill, exit_code=int(life.state.content.fault))

    @rule(part=st.sampled_from(["the lab file", "the build directory"]))
    def edit(self, part):
        life, _ = self.begin(f"edit {part}")
        of_file, of_build = life.edition
        life.edition = (life.steps, of_build) if part == "the lab file" else (of_file, life.steps)
        life.write_files()

    @rule(kill=KILLS)
    def create_or_remove_a_second_lab(self, kill):
        """The two labs share their images. They do not run together, because a test has one lab at a time."""
        life, _ = self.begin("create or remove a second lab")
        if life.host.lab(SECOND).exists:
            life.command(model.unchanged, "down", lab=SECOND, kill=kill)
            return
        life.command(model.power_off, "down", "--keep")
        options = (*life.options, "--storage", "none", "--until", "nodes")
        life.command(model.unchanged, "up", *options, lab=SECOND, kill=kill)
        life.command(model.unchanged, "down", "--keep", lab=SECOND)

    @rule(everything=st.booleans(), kill=KILLS)
    def remove_unused_images(self, everything, kill):
        life, _ = self.begin("remove unused images")
        life.command(model.unchanged, "image", "prune", *["--all"] * everything, lab="", kill=kill)


@pytest.mark.timeout(1800 + 60 * STEPS)
def test_no_sequence_of_commands_loses_work(image, tmp_path):
    without_shrinking = settings(
        max_examples=math.ceil(STEPS / STEPS_PER_EXAMPLE),
        stateful_step_count=STEPS_PER_EXAMPLE,
        phases=[Phase.generate],
        database=None,
        deadline=None,
        suppress_health_check=list(HealthCheck),
    )
    with rebootable_host() as host:
        life = Life(host, tmp_path, image)
        try:
            run_state_machine_as_test(seed(SEED)(partial(Commands, life)), settings=without_shrinking)
        except Flaky as error:
            raise life.failure or error from None
    assert life.steps > STEPS / 2
