"""Selects the family and the storage driver of a new lab: the first candidate that passes acceptance."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import takewhile

from labctl.base import crashes, internal_failures
from labctl.base.errors import ActionFailed, HostLacks, LabError, TimedOut, UsageError, add_details
from labctl.base.paths import lab_paths
from labctl.base.text import Joined, Text
from labctl.image import auto_order
from labctl.image.build import BuiltImage, attempt_notice, find_image
from labctl.image.custom import required_family
from labctl.image.vm import find_vm_image, has_layer
from labctl.lab import podman_check, storage, verdicts
from labctl.lab.progress import UpProgress
from labctl.lab.up import vms
from labctl.lab.up.node_images import node_image, published_image, store_for
from labctl.lab.up.options import LabOptions, settled
from labctl.lab.up.request import UpRequest, mode_of
from labctl.lab.verdicts import AcceptanceVerdict, Combination
from labctl.labfile.family import AUTO, load_family, ranked_families
from labctl.labfile.model import LabSpec
from labctl.trials.acceptance import in_place, temporary_lab, units

VARIABLE = "LABCTL_ACCEPTANCE"
IMAGE = "image"  # stands for a check if the image could not be pulled or built
# Another storage driver cannot repair these checks.
DRIVER_INDEPENDENT = (IMAGE, "login.", "pcs.", "names.", "daemons")
OVERLOAD = 3.0  # load average per CPU


@dataclass(frozen=True)
class Rejection:
    """A candidate that failed in this call. logs: a directory, "" if the error names its own."""

    family: str
    driver: str
    check: str
    error: LabError
    logs: str = ""

    @property
    def of_family(self) -> bool:
        return self.check.startswith(DRIVER_INDEPENDENT) or self.error.code == internal_failures.PROBE_CRASHED

    def covers(self, candidate: Combination) -> bool:
        return candidate.family == self.family and (self.of_family or candidate.driver == self.driver)

    @property
    def line(self) -> str:
        values = {"family": self.family, "driver": self.driver, "reason": self.error.message}
        if self.check == IMAGE:
            return Text("No {family} node image is available: {reason}", **values)
        return Text(
            "{family} nodes with storage driver {driver} failed the acceptance test at step {check}:"
            " {reason} (logs: {logs})",
            **values,
            check=self.check,
            logs=self.logs,
        )


def select(lab: LabSpec, request: UpRequest, progress: UpProgress) -> LabSpec:
    """The lab with a family and a driver that work on this host. Raises LabError if no candidate does."""
    if lab.name == temporary_lab.NAME:
        raise UsageError(
            Text("The lab name {name} is reserved for the acceptance test.", name=lab.name),
            fix="labctl up --lab my-lab",
            code="lab.reserved_name",
        )
    selection = Selection(lab, request, progress)
    chosen = selection.candidates()[0] if request.dry_run else selection.first_accepted(test=_enabled())
    if (verdict := verdicts.load(chosen)) and verdict.tolerated_units:
        progress.notes.append(units.warning(verdict))
    if (family := load_family(chosen.family)).has_ended:
        progress.notes.append(
            Text(
                "{title} reached its end of life on {date}, so installing packages in the nodes may fail.",
                title=family.title,
                date=str(family.end_of_life),
            )
        )
    return settled(lab, chosen.family, chosen.driver)


def complete(request: UpRequest, progress: UpProgress) -> None:
    """After a new lab has started, run the test that select() has left for that lab, if any."""
    if not request.dry_run and _enabled():
        in_place.test(request, progress)


def preferred_family(family: str | None) -> str:
    """For `auto`, the family whose stored image `up` would try first; `auto` if there is no such image."""
    if family and family != AUTO:
        return family
    lab = LabOptions().describe(temporary_lab.NAME)
    first = Selection(lab, UpRequest(lab.name), UpProgress(lambda _: None)).candidates()[0]
    return first.family if first.image else AUTO


def is_transient(check: str, error: LabError, load: float) -> bool:
    """Whether a failure may have a passing cause, and must not be cached. load: average per CPU."""
    if not isinstance(error, ActionFailed):  # memory, disk space, a lock
        return True
    if error.code in internal_failures.TRANSIENT:
        return True
    if check.startswith(IMAGE) and not isinstance(error, TimedOut):
        return False
    return load > OVERLOAD  # any other check can fail because something in a node timed out


class Selection:
    """One search through the candidates. retest: ignore cached verdicts, and keep the order of `auto`."""

    def __init__(
        self, lab: LabSpec, request: UpRequest, progress: UpProgress, *, retest: bool = False
    ) -> None:
        self._lab, self._request, self._progress, self._retest = lab, request, progress, retest
        self._store = store_for(lab)
        self._images: dict[str, BuiltImage | None] = {}
        self._drivers = storage.candidates(lab)
        self.rejections: list[Rejection] = []

    def candidates(self) -> list[Combination]:
        """In the order of trial; `image` is "" if the store has none.

        Images in the store come first, because they need no network. Known failures come last.
        """
        families, vm_image = self._families(), ""
        if self._request.options.vm_image and not self._request.dry_run:
            from labctl.bubble import cloud_network
            from labctl.image.prepare import prepared

            with self._progress.during(Text("machines")):
                say = self._progress.say
                base = prepared(
                    self._request.options.vm_image,
                    self._lab.family,
                    store=self._store,
                    say=say,
                    network=cloud_network.command,
                )
            families, vm_image = [base.family], base.id
        self._images = {family: find_image(family, store=self._store) for family in families}
        found = [
            Combination(
                family=family,
                image=image.id if image else "",
                driver=driver,
                mode=mode_of(self._lab),
                vm_image=vm_image,
                libvirt_uri=self._request.options.libvirt_uri or "",
            )
            for family, image in self._images.items()
            for driver in self._drivers
        ]
        return found if self._retest else sorted(found, key=_rank)

    def _named_family(self) -> str:
        """The family that an option, the lab file or a Containerfile asks for; "" if none does."""
        if self._lab.family != AUTO:
            return self._lab.family
        return next(filter(None, (required_family(node.extras.build) for node in self._lab.nodes)), "")

    def _families(self) -> list[str]:
        if named := self._named_family():
            return [named]
        order = auto_order.candidates(AUTO, self._store)
        # A classroom without a network may have no other image than that of a family that has ended.
        ended = [name for name in ranked_families() if name not in order]
        return [*order, *filter(self._needs_no_build, ended)]

    def _needs_no_build(self, family: str) -> bool:
        image = find_image(family, store=self._store)
        if image is None or not self._lab.has_vms:
            return image is not None
        return bool(find_vm_image(image, store=self._store)) or has_layer(image, self._store)

    def _announce_new_default(self, chosen: str, *, is_new_image: bool) -> None:
        """Tell those who have used the former default family, and those who are about to learn another."""
        if self._named_family() or self._request.options.vm_image:
            return
        former = load_family(ranked_families()[0])
        if not former.has_ended or chosen == former.name:
            return
        notice = Text(
            "{former} reached its end of life on {date}, so new labs no longer use it by default.",
            former=former.title,
            date=str(former.end_of_life),
        )
        if former.name in self._images:
            hint = Text("Its stored image still works with {option}.", option=f"--family {former.name}")
            self._progress.notes.append(Joined(" ", [notice, hint]))
        elif is_new_image:
            self._progress.notes.append(notice)

    def first_accepted(self, *, test: bool = True) -> Combination:
        """Obtain images and test them until one passes. Raises LabError if none does."""
        waiting = self.candidates()
        preferred = waiting[0].family
        if not waiting[0].image:  # fail now, because the error of a build would lead to the next family
            self._store.before_change()
        # A family is not published if its image has failed its tests, and a local build would be no better.
        asks_for_any = len(self._images) > 1 and not any(self._images.values()) and not self._retest
        if asks_for_any and published_image(AUTO, self._store, self._progress):
            waiting = self.candidates()
        while waiting:
            candidate = waiting.pop(0)
            self._announce(candidate, waiting)
            was_asked_for = asks_for_any and candidate.family == preferred
            result = self._try(candidate, pull=not was_asked_for, test=test, is_last=not waiting)
            if isinstance(result, Combination):
                chosen = Text("The nodes run {title}.", title=load_family(result.family).title)
                if self.rejections and self.rejections[-1].family != result.family:
                    self._progress.notes[-1] = Joined(" ", [chosen, self._progress.notes[-1]])
                elif result.family != preferred:
                    self._progress.notes.append(chosen)
                self._mention_known_failures(waiting, result)
                self._announce_new_default(result.family, is_new_image=asks_for_any or not candidate.image)
                return result
            self.rejections.append(result)
            if result.error.code == auto_order.WITHDRAWN:  # its successor is now a candidate
                waiting = self.candidates()
            waiting = [
                other
                for other in waiting
                if not any(rejection.covers(other) for rejection in self.rejections)
            ]
            if waiting:
                self._progress.notes.append(result.line)
        raise _none_accepted(self.rejections)

    def _announce(self, candidate: Combination, waiting: Sequence[Combination]) -> None:
        """Before a build, which takes minutes, say how to go straight to the family that would follow it."""
        following = next((other.family for other in waiting if other.family != candidate.family), None)
        if following and not self._images[candidate.family]:
            self._progress.say(attempt_notice(candidate.family, following))

    def _try(
        self, candidate: Combination, *, pull: bool, test: bool, is_last: bool
    ) -> Combination | Rejection:
        try:
            image = self._images[candidate.family] or node_image(
                candidate.family, self._store, self._progress, pull=pull
            )
        except (ActionFailed, HostLacks) as error:
            return Rejection(candidate.family, candidate.driver, IMAGE, error)
        self._images[candidate.family] = image
        candidate = candidate.model_copy(update={"image": image.id})
        if not test or self._passed(candidate):
            return candidate
        if is_last and not self._retest and in_place.suffices(candidate):
            return candidate
        with self._progress.during(Text("acceptance")), temporary_lab.reserved(self._progress.say):
            # Another labctl may have tested it while this one waited.
            return candidate if self._passed(candidate) else self._test(candidate)

    def _passed(self, candidate: Combination) -> bool:
        verdict = verdicts.load(candidate)
        return not self._retest and verdict is not None and verdict.passed

    def _test(self, candidate: Combination) -> Combination | Rejection:
        from labctl.trials.acceptance.steps import AcceptanceTest  # imports the course, which is slow

        values = {"family": candidate.family, "driver": candidate.driver}
        self._progress.say(
            Text(
                "testing {family} nodes with storage driver {driver} (needed only once on this host)",
                **values,
            )
        )
        test = AcceptanceTest(candidate, self._request, self._progress.say)
        failure = test.run()
        if failure is None:
            tolerated = tuple(sorted(test.tolerated_units))
            verdicts.save(AcceptanceVerdict(combination=candidate, passed=True, tolerated_units=tolerated))
            return candidate
        check, error = failure.check, failure.error
        rejection = Rejection(candidate.family, candidate.driver, check, error, str(candidate.logs))
        transient = is_transient(check, error, os.getloadavg()[0] / (os.cpu_count() or 1))
        temporary_lab.save_logs(candidate.logs, str(error))
        if error.code == crashes.CODE:  # it says nothing about this image, and no other would help
            error.fix = "labctl doctor"
            raise error
        if error.code == podman_check.START_FAILED:  # the same holds for a fault of the host
            raise error
        if vms.uses_kvm(lab_paths(temporary_lab.NAME)):  # KVM may be the cause, and not the image
            vms.suggest_emulation(error)
        elif not transient:
            for driver in self._drivers if rejection.of_family else [candidate.driver]:
                failed = candidate.model_copy(update={"driver": driver})
                verdicts.save(
                    AcceptanceVerdict(combination=failed, passed=False, check=check, reason=error.message)
                )
        return rejection

    def _mention_known_failures(self, untried: Sequence[Combination], chosen: Combination) -> None:
        families = dict.fromkeys(
            rejection.family
            for rejection in untried
            if rejection.family != chosen.family and _failed(rejection)
        )
        self._progress.notes.extend(
            Text(
                "Skipped the distribution {family}, which failed the acceptance test on this host. Test it"
                " again: {command}",
                family=family,
                command=f"labctl doctor --accept --family {family}",
            )
            for family in families
        )
        preferred = takewhile(lambda family: family != chosen.family, self._images)
        self._progress.notes.extend(
            Text(
                "Skipped the distribution {family}, whose node image failed to build earlier. To try it"
                " again, create a lab with {option}.",
                family=family,
                option=f"--family {family}",
            )
            for family in preferred
            if any(other.family == family and not other.image for other in untried)
            and auto_order.has_failed_build(family, self._store)
        )


def _rank(candidate: Combination) -> tuple[bool, ...]:
    return _failed(candidate), load_family(candidate.family).has_ended, not candidate.image


def _failed(candidate: Combination) -> bool:
    verdict = verdicts.load(candidate)
    return verdict is not None and not verdict.passed


def _enabled() -> bool:
    value = os.environ.get(VARIABLE, "")
    if value.lower() not in ("", "skip"):
        raise UsageError(
            Text(
                "The environment variable {variable} must be `skip` or empty, not {value!r}.",
                variable=VARIABLE,
                value=value,
            ),
            fix=f"unset {VARIABLE}",
            code="acceptance.invalid_variable",
        )
    return not value


def _none_accepted(rejections: Sequence[Rejection]) -> LabError:
    """The error of the first candidate that had an image, else of the last, with a line for each other."""
    main = next((rejection for rejection in rejections if rejection.check != IMAGE), rejections[-1])
    error = main.error
    others = [rejection.line for rejection in rejections if rejection is not main]
    add_details(error, *others)
    if main.check == IMAGE or not isinstance(error, ActionFailed):
        return error
    # Its own fix refers to the temporary lab, which is gone.
    fix = Text(
        "labctl doctor --report report.json writes a bug report; {variable}=skip starts the lab untested",
        variable=VARIABLE,
    )
    return ActionFailed(
        main.line,
        details=error.details,
        fix=fix,
        commands=[["labctl", "doctor", "--report", "report.json"]],
        code="acceptance.failed",
    )
