"""`labctl up`: resolve the request, bring the lab to that state, and check it."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from labctl.base.paths import LabPaths, lab_flag, lab_paths
from labctl.base.text import Text
from labctl.bubble import freeze, memory_limits
from labctl.bubble import start as bubble
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import rosters
from labctl.image.build import BuiltImage
from labctl.image.store import ImageStore
from labctl.lab import host_ports, lock, resolved, space_reserve, storage
from labctl.lab.engine import engine_of
from labctl.lab.examine import Examined, examine
from labctl.lab.progress import UpProgress
from labctl.lab.provision.provisioning import Provisioning
from labctl.lab.provision.rewind import rewind
from labctl.lab.resolved import ResolvedLab
from labctl.lab.snapshots import before_up, capture
from labctl.lab.up import amend, apply, remotes, vms
from labctl.lab.up.converge import converge
from labctl.lab.up.dry_run import dry_run_outcome
from labctl.lab.up.heal import heal, unrepaired
from labctl.lab.up.node_images import store_for
from labctl.lab.up.observe import ObservedLab, current_rosters
from labctl.lab.up.outcome import UpOutcome
from labctl.lab.up.plan import BOOTING, Do, PlanAction
from labctl.lab.up.preparation import PreparedUp, prepare
from labctl.lab.up.request import UpRequest
from labctl.lab.up.resolve import resolve
from labctl.labfile.model import LabSpec
from labctl.nodes.cluster import secrets
from labctl.nodes.engine.flush import flush_system_disks
from labctl.nodes.engine.timeout_factor import EMULATED
from labctl.nodes.storage.base import NONE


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


def carry_out(prepared: PreparedUp, progress: UpProgress, *, memory_in: Path | None = None) -> UpOutcome:
    """Bring the lab up, or with dry_run return the actions that this would take.

    memory_in: the directory of a snapshot's saved memory, from which to resume the VMs.
    Raises LabError. Completed steps are kept, and the next call continues from there.
    """
    if prepared.request.dry_run:
        return dry_run_outcome(prepared, store_for(prepared.asked.lab), progress)
    with before_up.reporting_on_failure(lab_paths(prepared.request.lab)):
        return _change_lab(prepared, progress, memory_in)


def _change_lab(prepared: PreparedUp, progress: UpProgress, memory_in: Path | None) -> UpOutcome:
    """Choose the lab's remaining values, rewind it if it must be provisioned again, and bring it up."""
    request, asked, before = prepared.request, prepared.asked, prepared.before
    paths, hypervisor = lab_paths(request.lab), prepared.hypervisor
    store = store_for(asked.lab)
    # `asked` is the requested lab, `known` the same with all "auto" values chosen, and `before` the lab as
    # the previous `up` saved it.
    known, image = resolve(asked, request, hypervisor, store, progress)
    context = _context(request, known, image, store, progress)
    existing_vm_hardware = before.machines if before else None
    # With `replaces`, the VMs ran a moment ago and need no additional memory.
    if existing_vm_hardware and not request.replaces:
        vms.require_memory(known.lab, existing_vm_hardware, context.engine, hypervisor, runs=prepared.running)
    provisioning = prepared.provisioning(known.lab)
    # `up` takes an automatic snapshot before it discards data, and reports the new ones.
    earlier_snapshots = before_up.names(paths)
    if provisioning and provisioning.rewinds:
        context.engine.close()
        rewound = rewind(paths, known, provisioning.reason, progress)
        prepared = replace(prepared, before=rewound.before, running=False)
        context, memory_in = _context(request, rewound.known, image, store, progress), rewound.memory
    return _reach(
        prepared, context, provisioning, progress, memory_in=memory_in, earlier_snapshots=earlier_snapshots
    )


def _reach(
    prepared: PreparedUp,
    context: apply.UpContext,
    provisioning: Provisioning | None,
    progress: UpProgress,
    *,
    memory_in: Path | None,
    earlier_snapshots: list[str],
) -> UpOutcome:
    """Bring the lab to the state `context.known`, and then provision it, or else check and repair it."""
    request, asked, before = prepared.request, prepared.asked, prepared.before
    paths, known, lab = context.paths, context.known, context.lab
    _save_record_before_changes(paths, known, before)
    host_network = context.host_network  # raises for an invalid host setting, before anything starts
    examined = _examine_running_lab(context, progress) if request.check and prepared.running else None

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
    if provisioning:
        actions = [*provisioning.rewind_actions, *actions, *provisioning.step_actions]
        provisioning.run(context, progress, request)
    elif any(action.do is Do.CREATE_NODE for action in actions) and prepared.provisioning(lab):
        # A node was missing, and lacks the results of the steps.
        again = _change_lab(replace(prepared, asked=known, before=known, running=True), progress, None)
        return replace(again, actions=(*actions, *again.actions))
    elif request.options.snapshot and prepared.is_new and _creates_all_nodes(actions, lab):
        with progress.during(Text("snapshot")):
            progress.say(Text("taking a snapshot of the initial state"))
            capture.snapshot_initial_state(paths, known, say=progress.say)
    elif not request.boot_only and any(action.do not in BOOTING for action in actions):
        flush_system_disks(context.engine, [node.name for node in lab.nodes])  # a fault may follow at once

    # Check and repair an existing lab. A roster describes one cluster; its view is Pacemaker's status.
    clusters = observed.rosters(lab)
    if before:
        progress.notes += amend.membership_notes(before.lab, lab, clusters)
    failed_checks: tuple[CheckResult, ...] = ()
    repaired: list[PlanAction] = []
    if provisioning:  # it began with a new lab, and its steps may have changed the clusters
        clusters = current_rosters(context.engine, lab) if lab.cluster.enabled else ()
    elif request.check and not prepared.is_new:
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
