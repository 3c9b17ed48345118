"""`labctl up`: settle what is asked for, bring the lab there, and judge it."""

from __future__ import annotations

import time
from pathlib import Path

from labctl import faults
from labctl.bubble import start as bubble
from labctl.checks.cluster import best_view
from labctl.checks.result import CheckResult
from labctl.cluster import secrets
from labctl.description.model import Lab
from labctl.engine.hypervisors import hypervisor_of
from labctl.engine.pace import EMULATED
from labctl.errors import LabError
from labctl.host.needs import require_podman
from labctl.image.build import find_image
from labctl.image.store import ImageStore
from labctl.lab import amend, apply, lock, machines, resolved, storage
from labctl.lab.down import end_processes
from labctl.lab.engine import engine_of
from labctl.lab.examine import Examined, examine
from labctl.lab.heal import heal, repairs
from labctl.lab.observe import Observed, StorageSeen, observe
from labctl.lab.options import settled
from labctl.lab.outcome import Outcome
from labctl.lab.plan import Action, Do, plan
from labctl.lab.progress import Progress
from labctl.lab.request import Request, asked_for
from labctl.lab.resolve import hypervisor_for, kept_image, resolve, selected, with_own_images
from labctl.lab.resolved import ResolvedLab
from labctl.lab.rounds import carry_out
from labctl.lab.snapshots import capture, swap
from labctl.paths import LabPaths, image_store, lab_paths
from labctl.storage.base import NONE
from labctl.text import Text


def bring_up(request: Request, progress: Progress) -> Outcome:
    """Bring the lab up, or say with dry_run what that would take.

    Raises LabError; whatever was done until then stays and is carried on with by the next call.
    """
    with lock.held(
        request.lab, f"labctl up --lab {request.lab}", lock_timeout=request.lock_timeout, on_wait=progress.say
    ):
        progress.fresh = not lab_paths(request.lab).root.exists()
        return bring_up_held(request, progress)


def bring_up_held(request: Request, progress: Progress, *, memory_in: Path | None = None) -> Outcome:
    """The same; the caller must hold the lab's lock.

    memory_in: where a snapshot keeps what the machines, which are off, held in memory.
    """
    began = time.monotonic()
    paths = lab_paths(request.lab)
    if not request.dry_run:
        _finish_what_was_killed(paths, progress)
    before, from_nothing = resolved.load(paths), not paths.storage.exists()
    _end_faults(paths, before, progress, dry_run=request.dry_run)
    asked = asked_for(request, before, hypervisor_of(paths), progress.notes.append)
    if bubble.find(paths) is None:
        require_podman()  # before anything else reads what an old one prints
    held = asked.changes.held if asked.changes else ()
    hypervisor = hypervisor_for(asked, request, paths, progress)
    asked = asked if before else selected(asked, request, hypervisor, progress)
    store = ImageStore(image_store())
    if request.dry_run:
        lab, actions, wrong = _planned(asked, request, paths, store, progress)
        actions = [*amend.planned(asked.changes, asked.until), *actions]
        return Outcome(lab, time.monotonic() - began, {}, tuple(actions), (), wrong=wrong, held=held)
    known, image = resolve(asked, request, hypervisor, store, progress)
    lab = known.lab
    context = apply.Context(
        known=known,
        paths=paths,
        image=image,
        secrets=_secrets(lab, paths),
        engine=engine_of(paths, known),
        images=store.graph_root,
        say=progress.say,
        driver=storage.driver(lab),
        fencing=request.fencing,
    )
    if before and before.machines and not request.replaces:
        running = bubble.find(paths) is not None
        machines.require_memory(lab, before.machines, context.engine, hypervisor, runs=running)
    changes = known.changes if before else None
    # Until all is done, the next call must find the same changes again.
    resolved.save(
        paths, before.model_copy(update={"options": known.options}) if before and changes else known
    )
    look = _first_look(context, progress) if request.check else None
    actions, observed = carry_out(context, progress, memory_in, look)
    if before and changes:
        with progress.during(Text("changes")):
            left = amend.amend(changes, context, before.lab, progress.notes.append)
        actions = [*amend.planned(changes, known.until), *actions]
        resolved.save(paths, known.without(before, left))
    made = {action.node for action in actions if action.do is Do.CREATE_NODE}
    if request.take_snapshot and from_nothing and made == {node.name for node in lab.nodes}:
        with progress.during(Text("snapshot")):
            progress.say(Text("keeping this state, so that it is a restore away"))
            capture.snapshot_initial_state(paths, known, say=progress.say)
    views, wrong = [observed.view(cluster) for cluster in lab.clusters], ()
    repaired: list[Action] = []
    if request.check and not from_nothing:
        with progress.during(Text("checks")):
            repaired, healed = heal(context, None if actions else look, repair=request.repair)
        views, wrong = [best_view(cluster, healed.facts) for cluster in lab.clusters], healed.wrong
    actions += repaired
    refused = (
        before is None
        and known.until.with_storage
        and asked.described.storage.driver == "auto"
        and lab.storage.driver == NONE
    )
    return Outcome(
        lab,
        time.monotonic() - began,
        progress.times,
        tuple(actions),
        tuple(bubble.forwards(paths)),
        refused,
        held,
        wrong,
        all(view.stonith for view in views if view) if any(views) else None,
    )


def _planned(
    asked: ResolvedLab, request: Request, paths: LabPaths, store: ImageStore, progress: Progress
) -> tuple[Lab, list[Action], tuple[CheckResult, ...]]:
    """What `up` would do, and what it would leave as it is. Nothing is built, tried or started."""
    if request.vm_image and asked.machines is None:
        from labctl.image.cloud_file import inspect

        inspect(request.vm_image)
    image = kept_image(asked, store) or find_image(asked.lab.family, store=store)
    family = image.family if image else asked.lab.family
    lab = storage.resolved(settled(asked.lab, family, asked.lab.storage.driver))
    lab = with_own_images(lab, image, store, progress, make=False) if image else lab
    image_id, driver = image.id if image else "", storage.driver(lab, asked.until)
    changed = asked.changes.nodes if asked.changes else {}
    if bubble.find(paths) is None:
        seen = Observed(image=image_id, bubble=False, storage=StorageSeen(wanted=driver is not None))
        return lab, plan(lab, seen, asked.until, changed), ()
    engine, known = engine_of(paths, asked), asked.model_copy(update={"lab": lab})
    look = examine(engine, known, try_it=False, question=driver.question(lab) if driver else "")
    seen = observe(engine, lab, paths, image=image_id, driver=driver, facts=look.facts)
    if actions := plan(lab, seen, asked.until, changed):
        return lab, actions, ()
    planned = repairs(look.wrong) if request.repair else []
    return lab, planned, () if planned else look.wrong


def _end_faults(paths: LabPaths, known: ResolvedLab | None, progress: Progress, *, dry_run: bool) -> None:
    """What `labctl fault` has broken is no state to judge a lab by."""
    there = faults.active(paths) if bubble.find(paths) else ()
    if not there:
        return
    names = faults.names_of(there)
    if dry_run:
        progress.notes.append(Text("would end what is broken on purpose: {faults}", faults=names))
        return
    try:
        faults.heal(paths, pace=known.pace if known else 1.0)
        progress.notes.append(Text("ended what was broken on purpose: {faults}", faults=names))
    except LabError as error:
        progress.notes.append(
            Text("still broken on purpose: {faults}: {reason}", faults=names, reason=error.message)
        )


def _finish_what_was_killed(paths: LabPaths, progress: Progress) -> None:
    """A snapshot or a restore that was killed half-way, a connection to the machines' host that was lost."""
    capture.resume_if_frozen(paths, progress.say)
    if paths.root.is_dir() and swap.finish_interrupted(paths):
        progress.say(Text("finished the restore that was killed"))
    if bubble.find(paths) and hypervisor_of(paths).is_lost():
        progress.say(
            Text("the connection to the machines' host, and with it their disks, was lost: they boot again")
        )
        end_processes(paths)


def _first_look(context: apply.Context, progress: Progress) -> Examined | None:
    """All there is to know of a running lab: when that is well, nothing else is examined."""
    if bubble.find(context.paths) is None:
        return None
    bubble.await_podman(context.paths)
    with progress.during(Text("nodes")):
        if context.pace > EMULATED:
            progress.say(Text("looking at the machines"))  # busy ones take a minute to answer
        question = context.driver.question(context.lab) if context.driver else ""
        return examine(context.engine, context.known, try_it=True, question=question)


def _secrets(lab: Lab, paths: LabPaths) -> secrets.Secrets:
    paths.root.mkdir(mode=0o700, parents=True, exist_ok=True)
    return secrets.load_or_make(paths.secrets, lab.name)
