"""Saves unfinished work while a command replaces it, and returns to it (docs/adr/0089-saved-work.md)."""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Iterator

from labctl.api.common import resuming
from labctl.api.common.exam_rules import in_exam
from labctl.api.common.full_disk import NO_SPACE
from labctl.api.common.handle import LabHandle
from labctl.api.course import other_labs
from labctl.api.course.selection import load_record
from labctl.api.course.unfinished import obsolete_saves
from labctl.api.course.untouched import work_done
from labctl.api.up import continue_course
from labctl.base.deadline import Deadline
from labctl.base.errors import Cancelled, LabError, add_details, is_full
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.course import saved_attempt
from labctl.course.records import lab_clock, progress
from labctl.lab import lock, power_off
from labctl.lab.power_cycle import POWER_OFF_FILE
from labctl.lab.progress import UpProgress
from labctl.lab.snapshots import before_restore, saved_work, snapshot, undo
from labctl.lab.snapshots.copying import format_size
from labctl.lab.snapshots.restore import Restored, restore
from labctl.lab.snapshots.saved_work import WorkLabel
from labctl.lab.up.bring_up import bring_up_locked
from labctl.lab.up.request import UpRequest

log = logging.getLogger(__name__)

VOLATILE_SECONDS = 20.0  # a lab is often reset because it hangs


@contextlib.contextmanager
def locked(lab: LabHandle, command: str, lock_timeout: float) -> Iterator[None]:
    """Hold the lab's lock for all steps of a command. Raises Busy."""
    with lock.held(lab.name, command, lock_timeout=lock_timeout, on_wait=lab.context.say, reentrant=True):
        undo.recover(lab.require_exists(), lab.context.note)
        yield


def _label_of_current_work(lab: LabHandle) -> WorkLabel | None:
    """Return the label under which the lab's content would be saved, or None if it holds no work."""
    if in_exam(lab):
        return WorkLabel(exercise="", created=lab_clock.now())  # an empty id stands for the exam
    course_progress = load_record(lab)
    work = work_done(lab, course_progress) if course_progress.is_unfinished else "none"
    if work == "none":
        return None
    return WorkLabel(
        exercise=course_progress.active,
        case=course_progress.cases.get(course_progress.active, ""),  # the variant of the exercise, if any
        student=course_progress.student,
        created=lab_clock.now(),
        only_typed=work == "only_typed",
    )


class Replacement:
    """Saves the student's work while the block of running() replaces the lab's content. Use it in locked().

    If the block fails, the exercise or exam that was open returns with its work.
    restored: the snapshot that the block restores, if the student has chosen one.
    label: describes the work to save; None if there is none.  saved: its snapshot's name, after commit().
    """

    def __init__(self, lab: LabHandle, save: bool, restored: str = "") -> None:
        """Note what the lab holds now, and whether that is work to save. save: False discards the work."""
        self._lab = lab
        self._was_running = lab.running
        self._active_exercise = load_record(lab).active
        self._restored = restored
        discards = save is False  # the API also accepts None for the default
        self.label = None if discards else _label_of_current_work(lab)
        self.saved: str | None = None
        self._transaction = undo.ContentTransaction(lab.paths, discards=discards, has_work=bool(self.label))

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Wrap the replacement: commit it if the block succeeds, and roll it back otherwise."""
        with undo.running(self._transaction), self._keeping_time():
            try:
                self._begin()
                yield
                self.commit()
            except BaseException as error:
                self._roll_back(error)
                raise
            finally:
                self._report_save()
        self._delete_obsolete_saves()

    @contextlib.contextmanager
    def _keeping_time(self) -> Iterator[None]:
        """Record the time and the end of the replaced attempt, and start the clock of the open one."""
        paths = self._lab.paths
        previous_owner = progress.of_lab(paths).owner
        progress.keep_time(paths)
        try:
            yield
        finally:
            progress.keep_time(paths)
            if previous_owner not in ("", progress.of_lab(paths).owner):
                progress.keep_time(paths, previous_owner)

    def _begin(self) -> None:
        """Open the transaction that keeps the lab's files, if an exercise or exam is open."""
        if not (self._active_exercise or in_exam(self._lab)):
            return
        try:
            undo.begin(self._lab.paths)
        except OSError as error:
            if not is_full(error):
                raise
            # The disk is full: go on without a rollback, or raise HostLacks if the work must be saved.
            self._transaction.give_up(error.strerror or "")
            return
        if self.label and self._was_running:
            self._save_volatile_state()

    def _save_volatile_state(self) -> None:
        """Save the run-time state that the nodes lose without power, as an orderly power-off does.

        A failure or a timeout is only logged. The saved work is then as after a power failure.
        """
        lab = self._lab

        def save() -> None:
            # A new handle uses the worker thread's context, which pool.cancel() can interrupt.
            resuming.before_power_off(LabHandle(lab.name))
            state = power_off.save_volatile_state(lab.paths, say=log.info, warn=log.info)
            file_in_transaction = lab.paths.undo / lab.paths.power_off.name
            POWER_OFF_FILE.write(file_in_transaction, state.model_dump())

        lab.context.say(Text("saving the unfinished work"))
        with ThreadPool(1) as pool:  # a thread allows a timeout, in case the lab hangs
            try:
                pool.submit(save).result(Deadline(VOLATILE_SECONDS, lab.resolved()).remaining)
            except (TimeoutError, LabError, OSError) as error:
                log.info("cannot save the volatile state: %r", error)
                pool.cancel()

    def commit(self) -> None:
        """Turn the replaced work into a snapshot, and end the transaction, so that no rollback follows."""
        paths = self._lab.paths
        if self.label and undo.has_content(paths):
            self.saved = saved_work.commit(paths, self.label)
        undo.discard(paths)

    def _roll_back(self, error: BaseException) -> None:
        """Put the previous work back after `error`, and tell the student that it is kept.

        Putting the lab's files back powers the lab off. It is booted again if it was running, except after
        Ctrl-C or a cancellation, which must end the command at once.
        """
        lab = self._lab
        had_transaction = undo.is_open(lab.paths)
        were_files_put_back = undo.roll_back(lab.paths)
        if not had_transaction:
            return
        message = (
            Text("Exercise {id} is still open, with your work.", id=self._active_exercise)
            if self._active_exercise
            else Text("The exam is still open, with your work.")
        )
        is_failure = isinstance(error, Exception) and not isinstance(error, Cancelled)
        has_booted = False
        if were_files_put_back and is_failure and self._was_running:
            has_booted = self._boot()
        if were_files_put_back and not has_booted:
            message = Text(
                "{done} To start it again: {command}", done=message, command=f"labctl up{lab.flag}"
            )
        if not isinstance(error, LabError):
            lab.context.note(message)
        elif were_files_put_back:  # otherwise the lab was not replaced, and the error needs no addition
            # --no-save deletes the current work first, which may free enough space.
            advice = Text("With --no-save, its space is freed first.") if error.code in NO_SPACE else ""
            add_details(error, message, advice)

    def _boot(self) -> bool:
        """Start the lab again after a rollback. Returns whether that has worked."""
        lab = self._lab
        lab.context.say(Text("returning to the previous work"))
        request = UpRequest(lab.name, reread=False, until=lab.resolved().until, replaces=True, boot_only=True)
        try:
            bring_up_locked(request, UpProgress(say=lab.context.say))
            continue_course(lab)
        except (LabError, OSError) as error:
            log.info("cannot start the lab again: %s", error)
            return False
        return True

    def _report_save(self) -> None:
        """Tell the student how to return to their work, if it was saved."""
        lab = self._lab
        if self.saved is None:
            return
        lab.context.note(
            Text(
                "Your unfinished work is saved ({size}). To return to it: `{command}`",
                size=format_size(snapshot.load(lab.paths, self.saved).size),
                command=f"labctl snapshot restore {self.saved}{lab.flag}",
            )
        )

    def _delete_obsolete_saves(self) -> None:
        """Delete the saved work on exercises that were passed since, except the one just restored."""
        for name, label in obsolete_saves(self._lab).items():
            if name != self._restored:
                snapshot.remove(self._lab.paths, name)
                self._lab.context.note(
                    Text(
                        "Deleted snapshot {name}, because {id} has been passed since.",
                        name=name,
                        id=label.exercise,
                    )
                )


def restore_in_course(
    lab: LabHandle,
    name: str,
    stages: UpProgress,
    *,
    save: bool,
    discard_first: bool,
    saves_any_state: bool = False,
) -> tuple[Restored, str | None]:
    """Restore the snapshot `name`, and reopen its exercise if the snapshot is saved work.

    The caller holds the lab's lock. Returns the restore's result, and the name of the snapshot in which the
    replaced work was saved, if any.
    save: False discards that work instead.
    discard_first: delete the lab's current files first if there is no space for both them and the snapshot's.
    saves_any_state: a state without unfinished work is saved, too, as by a restore outside of the course.
    """
    paths = lab.paths
    snapshot.load(paths, name)  # raises an error for an unknown name, before anything is saved
    label = saved_work.label_of(paths, name)
    attempt = None
    if label and label.exercise:  # the snapshot is saved work on an exercise
        attempt = saved_attempt.load(paths, saved_work.attempt_directory(paths, name))
    # An exercise or exam only has its machines booted: setting up the cluster would change the work.
    will_be_in_course = bool(attempt or in_exam(lab) or load_record(lab).active)
    replacement = Replacement(lab, save, restored=name)
    saves_other_state = saves_any_state and not replacement.label

    def commit() -> None:
        """Reopen the saved attempt and commit, as soon as the snapshot's files are in place."""
        if attempt:
            saved_attempt.reopen(paths, attempt)
            # The student's main lab must no longer pass its course commands on to any other lab.
            main_lab = other_labs.home_of(lab, progress.of_lab(paths))
            other_labs.release(main_lab, keep=lab.name)
        if saves_other_state and undo.has_content(paths):
            before_restore.keep(paths, paths.undo)
        replacement.commit()

    with replacement.running():
        restored = restore(
            paths, name, stages,
            save=saves_other_state, boot_only=will_be_in_course, discard_first=discard_first, on_swap=commit,
        )  # fmt: skip
        if will_be_in_course:
            continue_course(lab)
    return restored, replacement.saved
