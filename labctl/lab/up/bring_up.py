"""`labctl up`: resolve the request, bring the lab to that state, and check it."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from labctl.base import crashes
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths, lab_flag, lab_paths
from labctl.base.text import Text
from labctl.bubble import daemon, freeze, memory_limits
from labctl.bubble import start as bubble
from labctl.bubble.faults import client, record
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import rosters
from labctl.host.needs import require_podman
from labctl.image.build import BuiltImage, find_image
from labctl.image.store import ImageStore
from labctl.lab import host_ports, lock, resolved, space_reserve, storage
from labctl.lab.down import end_processes
from labctl.lab.engine import engine_of
from labctl.lab.examine import Examined, examine
from labctl.lab.progress import UpProgress
from labctl.lab.resolved import ResolvedLab
from labctl.lab.snapshots import before_up, capture, undo
from labctl.lab.up import amend, apply, remotes, vms
from labctl.lab.up.converge import converge
from labctl.lab.up.heal import heal, repairs, unrepaired
from labctl.lab.up.node_images import NodeImages, store_for
from labctl.lab.up.observe import ObservedLab, ObservedStorage, observe
from labctl.lab.up.options import settled
from labctl.lab.up.plan import BOOTING, Do, PlanAction, Until, limited_to_boot, plan
from labctl.lab.up.request import UpRequest, asked_for
from labctl.lab.up.resolve import hypervisor_for, kept_image, resolve
from labctl.labfile.family import AUTO
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster import secrets
from labctl.nodes.engine import node_disk
from labctl.nodes.engine.flush import flush_system_disks
from labctl.nodes.engine.hypervisor import Hypervisor
from labctl.nodes.engine.hypervisors import hypervisor_of
from labctl.nodes.engine.timeout_factor import EMULATED
from labctl.nodes.storage.base import NONE


@dataclass(frozen=True)
class UpOutcome:
    """The result of `up`.

    actions: empty if the lab needed no change.
    disks_refused: shared disks were requested, but this host cannot provide them.
    held: changed keys of the lab file that require recreating the lab.
    wrong: failed checks that were not repaired.
    fencing: whether fencing is enabled; None without a cluster.
    clusters: the names that the clusters themselves use.
    until: the stage that the lab has reached.
    """

    lab: LabSpec
    seconds: float
    stages: Mapping[str, float]
    actions: tuple[PlanAction, ...]
    forwards: tuple[tuple[int, int, str, int], ...]
    disks_refused: bool = False
    held: tuple[str, ...] = ()
    wrong: tuple[CheckResult, ...] = ()
    fencing: bool | None = None
    clusters: tuple[str, ...] = ()
    until: Until = Until.ALL


@dataclass(frozen=True)
class PreparedUp:
    """A valid request, and the lab as `up` found it. Nothing is built yet.

    before: None for a new lab, whose family and storage driver in `asked` may still be "auto".
    is_new: no node was ever created.  began: the value of time.monotonic() when `up` started.
    """

    request: UpRequest
    asked: ResolvedLab
    before: ResolvedLab | None
    hypervisor: Hypervisor
    is_new: bool
    running: bool
    began: float


@contextmanager
def locked(request: UpRequest, progress: UpProgress) -> Iterator[None]:
    """Hold the lab's lock, which the other functions here require. Raises Busy."""
    command, timeout = f"labctl up --lab {request.lab}", request.options.lock_timeout
    if not request.dry_run:
        space_reserve.release_if_needed(lab_paths(request.lab))  # even the lock needs space
    with lock.held(request.lab, command, lock_timeout=timeout, on_wait=progress.say):
        progress.fresh = not lab_paths(request.lab).root.exists()
        yield


def bring_up_locked(request: UpRequest, progress: UpProgress, *, memory_in: Path | None = None) -> UpOutcome:
    """Run prepare() and carry_out() for a lab whose family and storage driver are already chosen."""
    return carry_out(prepare(request, progress), progress, memory_in=memory_in)


def prepare(request: UpRequest, progress: UpProgress) -> PreparedUp:
    """Clean up after interruptions and injected faults, and compare the request with the stored lab.

    Returns the requested lab together with its current state; nothing is built yet. Raises LabError.
    """
    began = time.monotonic()
    paths = lab_paths(request.lab)
    if not request.dry_run:
        if not request.is_restore:  # a restore is still deleting the old files, which is no interruption
            _recover_from_interruption(paths, progress)
        _repair_daemon(paths, progress)
    before = resolved.load(paths)
    is_new = not paths.storage.exists()  # podman's storage directory is created at the lab's first start
    # A lab runs if its namespaces (its bubble) exist.
    namespaces = bubble.find(paths)
    running = namespaces is not None
    if namespaces:
        _end_faults(paths, before, progress, dry_run=request.dry_run)
        if not record.active(paths):  # a remaining fault may have stalled a disk
            if not request.dry_run:  # a stall from fsfreeze(8) is no injected fault
                node_disk.end_stalls(paths.root, namespaces.root)
            node_disk.reveal_errors(paths.root, namespaces.root)
    asked = asked_for(request, before, hypervisor_of(paths), progress.notes.append)
    if not running:
        require_podman()  # before anything parses an old podman's output
    hypervisor = hypervisor_for(asked, request, paths, progress)
    return PreparedUp(request, asked, before, hypervisor, is_new=is_new, running=running, began=began)


def carry_out(prepared: PreparedUp, progress: UpProgress, *, memory_in: Path | None = None) -> UpOutcome:
    """Bring the lab up, or with dry_run return the actions that this would take.

    memory_in: the directory of a snapshot's saved memory, from which to resume the VMs.
    Raises LabError. Completed steps are kept, and the next call continues from there.
    """
    request, asked, before = prepared.request, prepared.asked, prepared.before
    paths, hypervisor = lab_paths(request.lab), prepared.hypervisor
    store = store_for(asked.lab)
    if request.dry_run:
        return _dry_run_outcome(prepared, store, progress)

    # `asked` is the requested lab, `known` the same with all "auto" values chosen, and `before` the lab as
    # the previous `up` saved it.
    known, image = resolve(asked, request, hypervisor, store, progress)
    lab = known.lab
    context = _context(request, known, image, store, progress)
    existing_vm_hardware = before.machines if before else None
    # With `replaces`, the VMs ran a moment ago and need no additional memory.
    if existing_vm_hardware and not request.replaces:
        vms.require_memory(lab, existing_vm_hardware, context.engine, hypervisor, runs=prepared.running)
    _save_record_before_changes(paths, known, before)
    host_network = context.host_network  # raises for an invalid host setting, before anything starts
    examined = _examine_running_lab(context, progress) if request.check and prepared.running else None

    # `up` takes an automatic snapshot before it discards data. conclude() reports the new ones below.
    earlier_snapshots = before_up.names(paths)
    actions, observed = converge(context, progress, memory_in, examined, boot_only=request.boot_only)
    # Give the nodes the host's current proxy, search domains and certificate authorities.
    host_network.configure_relay()
    apply.together(lab.nodes, lambda node: host_network.update(node, context.engine))
    actions = [*_apply_changed_settings(context, before, progress), *actions]
    _report_ignored_memory_limits(lab, paths, progress)
    if before is None or before.lab != lab:
        progress.notes += host_ports.notes(lab)
    before_up.conclude(paths, earlier_snapshots, progress.notes.append)

    if not request.boot_only:  # connect the Pacemaker Remote nodes
        actions += remotes.connect(context, progress, observed, actions, repair=request.check)
    if request.options.snapshot and prepared.is_new and _creates_all_nodes(actions, lab):
        with progress.during(Text("snapshot")):
            progress.say(Text("taking a snapshot of the initial state"))
            capture.snapshot_initial_state(paths, known, say=progress.say)
    elif not request.boot_only and any(action.do not in BOOTING for action in actions):
        flush_system_disks(context.engine, [node.name for node in lab.nodes])  # a fault may follow at once

    # Check and repair an existing lab. A roster describes one cluster; its view is Pacemaker's status.
    clusters = observed.rosters(lab)
    failed_checks: tuple[CheckResult, ...] = ()
    repaired: list[PlanAction] = []
    if request.check and not prepared.is_new:
        with progress.during(Text("checks")):
            still_current = None if actions or _has_observed_since(examined, observed) else examined
            repaired, after_repairs = heal(context, still_current, repair=request.repair)
        clusters = rosters(lab, after_repairs.facts)
        failed_checks = unrepaired(after_repairs.failures, repaired)
    stonith_enabled = [roster.view.stonith for roster in clusters if roster.view]
    actions += repaired
    if lab.has_containers:
        space_reserve.keep(paths)
    return UpOutcome(
        lab=lab,
        seconds=time.monotonic() - prepared.began,
        stages=progress.times,
        actions=tuple(actions),
        forwards=tuple(bubble.forwards(paths)),
        disks_refused=before is None and _lacks_requested_disks(asked, known),
        held=asked.changes.held if asked.changes else (),
        wrong=failed_checks,
        fencing=all(stonith_enabled) if stonith_enabled else None,
        clusters=tuple(roster.name for roster in clusters),
        until=known.until,
    )


def _apply_changed_settings(
    context: apply.UpContext, before: ResolvedLab | None, progress: UpProgress
) -> list[PlanAction]:
    """Reconfigure the running lab for the changes in its lab file, and save the result in lab.json.

    Returns the actions that describe those changes.
    before: the lab as the previous `up` saved it; None for a new lab, which has no changes.
    """
    known = context.known
    if not (before and known.changes):
        return []
    with progress.during(Text("changes")):
        unapplied_keys = amend.amend(known.changes, context, before.lab, progress.notes.append)
    # Changes that were not applied keep their old values, so that the next `up` finds them again.
    resolved.save(context.paths, known.without(before, unapplied_keys))
    return amend.planned(known.changes, known.until)


def _has_observed_since(examined: Examined | None, observed: ObservedLab) -> bool:
    """Whether the nodes were asked again, as after a wait for a lab that was still starting."""
    first_facts = examined.facts if examined else {}
    return any(facts is not first_facts.get(name) for name, facts in observed.members.items())


def _creates_all_nodes(actions: list[PlanAction], lab: LabSpec) -> bool:
    created = {action.node for action in actions if action.do is Do.CREATE_NODE}
    return created == {node.name for node in lab.nodes}


def _context(
    request: UpRequest, known: ResolvedLab, image: BuiltImage, store: ImageStore, progress: UpProgress
) -> apply.UpContext:
    """Collect what the actions need. This also creates the directory and the secrets of a new lab."""
    lab, paths = known.lab, lab_paths(request.lab)
    return apply.UpContext(
        known=known,
        paths=paths,
        image=image,
        secrets=_secrets(lab, paths),
        engine=engine_of(paths, known),
        images=store.graph_root,
        say=progress.say,
        driver=storage.driver(lab),
        fencing=request.fencing and not lab.cib_text,  # a lab's own CIB may disable its devices
        keep_nodes=not request.reread,  # if the lab file is ignored, no node is removed or recreated
    )


def _save_record_before_changes(paths: LabPaths, known: ResolvedLab, before: ResolvedLab | None) -> None:
    """Write the lab's state file, lab.json, before the lab is touched.

    known: the lab as this `up` will leave it.  before: as the previous `up` saved it; None for a new lab.
    An existing lab keeps its old description for now: if this `up` is interrupted, the next one must find the
    same changes.
    """
    if before and known.changes:
        resolved.save(paths, before.model_copy(update={"options": known.options}))
    else:
        resolved.save(paths, known)


def _report_ignored_memory_limits(lab: LabSpec, paths: LabPaths, progress: UpProgress) -> None:
    """Report the containers whose memory limit has no effect, because the lab lacks the controller."""
    limited = ", ".join(node.name for node in lab.nodes if node.memory_limit_mib)
    cgroup = freeze.cgroup(paths) if limited else None
    if cgroup is None or memory_limits.is_available(cgroup):
        return
    progress.notes.append(
        Text(
            "x-lab.memory is ignored for {nodes}: the lab lacks the memory controller of cgroup v2. If the"
            " host has it, restart the lab: labctl down --keep{lab} && labctl up{lab}",
            nodes=limited,
            lab=lab_flag(paths.lab),
        )
    )


def _lacks_requested_disks(asked: ResolvedLab, known: ResolvedLab) -> bool:
    """Whether the lab should have shared disks, but `auto` found no storage driver for this host."""
    wants_any_driver = known.until.with_storage and asked.described.storage.driver == "auto"
    return wants_any_driver and known.lab.storage.driver == NONE


def _dry_run_outcome(prepared: PreparedUp, store: ImageStore, progress: UpProgress) -> UpOutcome:
    """Return the result of `up --dry-run`: the changes of the lab file, followed by the planned actions."""
    request, asked = prepared.request, prepared.asked
    lab, actions, failed_checks = _dry_run(asked, request, lab_paths(request.lab), store, progress)
    if request.boot_only:
        actions = limited_to_boot(actions)
    actions = [*amend.planned(asked.changes, asked.until), *actions]
    # `held` lists the changed keys that require recreating the lab.
    return UpOutcome(
        lab,
        seconds=time.monotonic() - prepared.began,
        stages={},
        actions=tuple(actions),
        forwards=(),
        wrong=failed_checks,
        held=asked.changes.held if asked.changes else (),
        until=asked.until,
    )


def _dry_run(
    asked: ResolvedLab, request: UpRequest, paths: LabPaths, store: ImageStore, progress: UpProgress
) -> tuple[LabSpec, list[PlanAction], tuple[CheckResult, ...]]:
    """Return the lab, the actions that `up` would take, and the failed checks that it would leave.

    Nothing is built or started. asked: the requested lab, which may still have "auto" values.
    """
    if request.options.vm_image and asked.machines is None:
        from labctl.image.cloud_file import inspect

        inspect(request.options.vm_image)  # raises if the cloud image is unusable
    lab, image_id = _resolve_without_building(asked, store, progress)
    driver = storage.driver(lab, asked.until)
    changed_keys_by_node = asked.changes.nodes if asked.changes else {}
    # A lab whose namespaces are not running cannot be queried, so plan as if it had no machines.
    if bubble.find(paths) is None:
        observed = ObservedLab(
            image=image_id, bubble=False, storage=ObservedStorage(wanted=driver is not None)
        )
        return lab, plan(lab, observed, asked.until, changed_keys_by_node), ()
    engine = engine_of(paths, asked)
    known = asked.model_copy(update={"lab": lab})
    list_disks_script = driver.question(lab) if driver else ""
    examined = examine(engine, known, active_tests=False, question=list_disks_script)
    observed = observe(engine, lab, paths, image=image_id, driver=driver, facts=examined.facts)
    actions = plan(lab, observed, asked.until, changed_keys_by_node)
    # Remote nodes and repairs can be predicted only if no earlier step would change the lab.
    if not actions and lab.remotes and asked.until is not Until.NODES:
        for remote in remotes.find(engine, lab, observed):
            actions += remotes.plan(remote)
    if not actions and request.repair:
        actions = repairs(examined.failures, asked.until)
    if actions:  # they may fix the failed checks, so none is reported
        return lab, actions, ()
    return lab, [], unrepaired(examined.failures)


def _resolve_without_building(
    asked: ResolvedLab, store: ImageStore, progress: UpProgress
) -> tuple[LabSpec, str]:
    """Choose the lab's distribution (family), storage driver and images as `up` would, but build nothing.

    Returns the lab and the id of its node image, which is "" if that image is not in the store yet.
    """
    image = kept_image(asked, store) or find_image(asked.lab.family, store=store)
    family = image.family if image and asked.lab.family == AUTO else asked.lab.family
    with_family = settled(asked.lab, family, asked.lab.storage.driver)
    lab = storage.resolved(with_family)
    if image is None:
        return lab, ""
    return NodeImages(asked.images, store, progress, make=False).assigned(lab, image), image.id


def _end_faults(paths: LabPaths, known: ResolvedLab | None, progress: UpProgress, *, dry_run: bool) -> None:
    """Undo the faults that a user has injected, e.g. a cut link, because they would fail the checks.

    A failure to undo them is only reported.
    """
    active = record.active(paths)
    if not active:
        return
    names = record.names_of(active)
    if dry_run:
        progress.notes.append(Text("would heal the injected faults: {faults}", faults=names))
        return
    try:
        client.heal(paths, timeout_factor=known.timeout_factor if known else 1.0)
        progress.notes.append(Text("healed the injected faults: {faults}", faults=names))
    except LabError as error:
        progress.notes.append(
            Text("could not heal the injected faults {faults}: {reason}", faults=names, reason=error.message)
        )


def _recover_from_interruption(paths: LabPaths, progress: UpProgress) -> None:
    """Clean up after an interrupted snapshot or restore, a killed lab, or a lost VM host."""
    if node_disk.images(paths.root) and not bubble.find(paths):
        bubble.stop(paths)  # a lab that was killed during a stall still has its disks
    capture.resume_if_frozen(paths, progress.say)
    if paths.root.is_dir():
        undo.recover(paths, progress.say)
    if bubble.find(paths) and hypervisor_of(paths).is_lost():
        progress.say(
            Text(
                "the virtual machines lost their disks when the connection to their host broke;"
                " rebooting them"
            )
        )
        end_processes(paths)


def _repair_daemon(paths: LabPaths, progress: UpProgress) -> None:
    """Restart the lab's daemon if it has crashed, or is from another version of labctl."""
    if crash := crashes.lasting(paths):  # the error of a lab service that is still broken
        daemon.restart(paths)
        progress.notes.append(Text("{crash}. It was restarted.", crash=crash.message))
    else:
        daemon.replace_if_outdated(paths)


def _examine_running_lab(context: apply.UpContext, progress: UpProgress) -> Examined:
    """Collect the facts of a running lab's nodes, and run the health checks.

    The nodes also report their shared disks (the storage driver's `question`, a shell fragment), so that `up`
    needs no other query if the lab is healthy.
    """
    bubble.await_podman(context.paths)
    with progress.during(Text("nodes")):
        if context.timeout_factor > EMULATED:  # nodes as slow as emulated VMs can take a minute to answer
            progress.say(Text("checking the state of the nodes"))
        question = context.driver.question(context.lab) if context.driver else ""
        return examine(context.engine, context.known, active_tests=True, question=question)


def _secrets(lab: LabSpec, paths: LabPaths) -> secrets.Secrets:
    paths.root.mkdir(mode=0o700, parents=True, exist_ok=True)
    return secrets.load_or_make(paths.secrets, lab.name)
