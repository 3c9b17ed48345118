"""Random sequences of commands, reboots of the host, kills of labctl and Ctrl-C never lose the user's work.

The commands are a student's and their teacher's. After each step, the lab is compared with
tests/rig/lab_model.py. LABCTL_TEST_LIFE_STEPS makes the run longer.

Every choice is dealt from a shuffled deck, so that a long run stops each command in each way. Hypothesis
would mostly repeat its earlier sequences, and cannot replay a kill.
"""

# ruff: noqa: T201 (the output of a failure is the sequence of steps)
import inspect
import os
import random
import signal
import time
from collections import defaultdict
from functools import partial

import pytest

from labctl.base.errors import FAILED, INTERRUPTED
from tests.rig import lab_model as model
from tests.rig.lab_life import CLASS, EXERCISES, LOSING_EXERCISE, SECOND, Life
from tests.rig.rebootable_host import rebootable_host
from tests.rig.releases import SEED
from tests.rig.small_course import EXERCISE, UNBLOCK
from tests.rig.terminal import CTRL_C

pytestmark = pytest.mark.minutes(6)
STEPS = int(os.environ.get("LABCTL_TEST_LIFE_STEPS", "24"))
WRITE_DISK = "printf %s $0 | dd of=/dev/sdb bs=4096 conv=sync,fsync status=none"
WRITE_DATA = "head -c 256M /dev/urandom | tee /root/data | cksum"
# The fsync of another file commits the journal, as ext4 does every five seconds.
EDIT = 'sync -f /opt; sed -i "1c $0" /opt/setting; sleep 1; echo >/root/other; sync /root/other'

STOPS = [None, None, "Ctrl-C", "Ctrl-C", "kill", "kill and reboot"]
# The values of the steps' parameters. Any other parameter is true or false.
VALUES = {
    **dict.fromkeys(("kill", "evening", "morning"), STOPS),
    "interrupt": [None, "Ctrl-C"],
    "node": ["node1", "node2"],
    "choice": range(10),
    "exercise": EXERCISES,
    "keys": [CTRL_C, "\n", "n\n"],
    "ending": ["heal", "power off", "up", "kill", "shutdown"],
    "part": ["the lab file", "the build directory"],
}


class Commands:
    def __init__(self, life):
        self.life = life

    def begin(self, name):
        life = self.life
        life.steps += 1
        print(f"{time.strftime('%T')} step {life.steps}: {name}")
        return life, f"s{life.steps}"

    def change_files_on_the_nodes(self):
        life, value = self.begin("write to the nodes")
        life.ensure_running()
        life.on("node1", "echo $0 | tee /root/work /tmp/work", value)
        life.on("node2", "echo $0 >/root/work", value)
        life.states = {state.with_content(file=value, temporary=value) for state in life.states}

    def write_to_a_shared_disk(self, node):
        life, value = self.begin("write to a shared disk")
        life.ensure_running()
        life.on(node, WRITE_DISK, value)
        life.states = {state.with_content(disk=value) for state in life.states}

    def put_much_data_on_a_node(self):
        life, _ = self.begin("put much data on a node")
        life.ensure_running()
        checksum = life.on("node2", WRITE_DATA).strip()
        life.states = {state.with_content(data=checksum) for state in life.states}

    def edit_a_file_and_cut_the_power(self, loses_writes):
        """node2 has no volatile state that the model would have to follow."""
        attempt = self.life.state.attempt
        if loses_writes and not (attempt and attempt.exercise == LOSING_EXERCISE):
            self.start_an_exercise(LOSING_EXERCISE, None)
            self.life.compare()
        life, value = self.begin("edit a file from the image, and cut the power")
        life.ensure_running()
        life.await_node("node2")
        life.on("node2", EDIT, value)
        life.states = {state.with_content(setting=value) for state in life.states}
        life.command(model.unchanged, "fault", "inject", "crash", "node2")
        life.await_node("node2")

    def stall_a_disk(self, ending):
        life, _ = self.begin(f"stall a disk, then {ending}")
        life.ensure_running()
        life.command(model.unchanged, "fault", "inject", "stall-disk", "node2")
        life.on("node2", "systemd-run --quiet touch /root/waiting")
        if ending in ("kill", "shutdown"):
            life.end_init(signal.SIGKILL if ending == "kill" else signal.SIGTERM)
            life.up()
        elif ending == "power off":
            life.command(model.power_off, "down", "--keep")
        elif ending == "up":
            life.up()
            life.await_node("node2")
        else:
            life.command(model.unchanged, "fault", "heal")
            life.await_node("node2")

    def create_a_snapshot(self, kill):
        life, name = self.begin("create a snapshot")
        life.command(partial(model.create_snapshot, name=name), "snapshot", "create", name, kill=kill)

    def restore_a_snapshot(self, choice, kill):
        self.use_a_snapshot("restore", model.restore_snapshot, choice, kill)

    def delete_a_snapshot(self, choice, kill):
        self.use_a_snapshot("delete", model.delete_snapshot, choice, kill)

    def use_a_snapshot(self, verb, stages, choice, kill):
        if not self.life.state.snapshots:
            self.create_a_snapshot(None)
        life, _ = self.begin(f"{verb} a snapshot")
        name, _ = life.state.snapshots[choice % len(life.state.snapshots)]
        life.command(partial(stages, name=name), "snapshot", verb, name, kill=kill)

    def power_off(self, kill):
        life, _ = self.begin("power off")
        life.command(model.power_off, "down", "--keep", kill=kill)

    def up(self, kill):
        life, _ = self.begin("up")
        life.up(kill)

    def reboot_the_host(self):
        life, _ = self.begin("reboot the host")
        life.reboot()

    def start_an_exercise(self, exercise, kill):
        life, _ = self.begin("start an exercise")
        stages = partial(model.start_exercise, attempt=model.Attempt(exercise, life.steps))
        life.command(stages, "exercise", exercise, "--reset", "--course", life.course, kill=kill)

    def ensure_an_exercise(self):
        if not self.life.state.attempt:
            self.start_an_exercise(EXERCISE, None)
            self.life.compare()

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

    def finish_the_exercise(self, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("finish the exercise")
        life.command(model.finish, "finish", kill=kill)

    def decline_to_remove_the_lab(self, by_teacher, keys):
        if self.life.state.finished or not self.life.state.attempt:
            self.start_an_exercise(EXERCISE, None)
        life, _ = self.begin("decline to remove the lab")
        words = ("class", "down", "--class", CLASS) if by_teacher else ("down", "--lab", life.lab.name)
        print(f"  labctl {' '.join(words)} (answer: {keys!r})")
        with life.host.on_terminal(*words) as terminal:
            terminal.answer(keys)
            assert terminal.end() == (INTERRUPTED if keys == CTRL_C else FAILED), terminal.output

    def work_on_the_exercise(self, repairs, checks, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("work on the exercise")
        life.ensure_running()
        if repairs and life.state.content.fault:
            life.on("node1", UNBLOCK)
            life.states = {state.with_content(fault=False) for state in life.states}
        if checks or not repairs:
            life.command(model.check, "check", kill=kill, exit_code=int(life.state.content.fault))

    def assign_the_other_exercise(self, resumes, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("the teacher assigns the other exercise")
        life.ensure_running()
        [other] = set(EXERCISES) - {life.state.attempt.exercise}
        if resumes and (name := life.state.offer(other)):
            start = partial(model.restore_snapshot, name=name)
        else:
            start = partial(model.start_exercise, attempt=model.Attempt(other, life.steps))
        stages = partial(model.after_check, command=start)
        life.command(stages, "class", "exercise", other, *["--continue"] * resumes, kill=kill)

    def reset_the_students_lab(self, kill):
        self.ensure_an_exercise()
        life, _ = self.begin("the teacher resets the lab")
        life.ensure_running()
        start = partial(model.start_exercise, attempt=model.Attempt(life.state.attempt.exercise, life.steps))
        life.command(partial(model.after_check, command=start), "class", "reset", "01", kill=kill)

    def continue_the_class_after_a_night(self, evening, morning):
        life, _ = self.begin("a night of the class")
        life.command(model.power_off, "class", "down", "--keep", kill=evening)
        life.compare()
        stages = model.unchanged if life.state.running else partial(model.up, edition=life.edition)
        life.command(stages, "class", "up", kill=morning)
        assert life.ask_class("links") == life.links

    def end_the_class_and_begin_again(self, interrupt):
        self.ensure_an_exercise()
        life, _ = self.begin("end the class, and begin again")
        life.ensure_running()
        *_, graded = model.check(life.state)
        life.end_class(interrupt)
        life.create_class()
        life.states = {model.State(model.Content(life.edition), passed=graded.passed)}

    def edit(self, part):
        life, _ = self.begin(f"edit {part}")
        of_file, of_build = life.edition
        life.edition = (life.steps, of_build) if part == "the lab file" else (of_file, life.steps)
        life.write_files()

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

    def remove_unused_images(self, everything, kill):
        life, _ = self.begin("remove unused images")
        life.command(model.unchanged, "image", "prune", *["--all"] * everything, kill=kill)


HELPERS = {"__init__", "begin", "use_a_snapshot", "ensure_an_exercise"}
# Only work that has changed since the last copy shows a loss, so the writes come more often.
DECK = [step for name, step in inspect.getmembers(Commands, inspect.isfunction) if name not in HELPERS]
DECK += [Commands.change_files_on_the_nodes, Commands.write_to_a_shared_disk] * 2
DECK += [Commands.stall_a_disk]  # so that 100 steps end a stall in every way


@pytest.mark.timeout(1800 + 60 * STEPS)
def test_no_sequence_of_commands_loses_work(image, tmp_path):
    chance, decks = random.Random(SEED), defaultdict(list)  # noqa: S311

    def deal(deck, cards):
        decks[deck] = decks[deck] or chance.sample(cards, len(cards))
        return decks[deck].pop()

    def argument(step, name):
        """A stop comes with its moment, in percent of the command's usual duration."""
        value = deal((step, name), VALUES.get(name, [False, True]))
        return (chance.randint(20, 95), value) if value and value in STOPS else value

    with rebootable_host() as host:
        life = Life(host, tmp_path, image)
        while life.steps < STEPS:
            step = deal("steps", DECK)
            _, *parameters = inspect.signature(step).parameters
            step(Commands(life), *(argument(step, name) for name in parameters))
            life.compare()
