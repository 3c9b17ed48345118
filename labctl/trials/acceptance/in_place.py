"""The short acceptance test for virtual machines whose node image has already passed in containers.

A temporary lab would double the wait, and is of use only if `up` has another candidate to fall back to. So
the user's own lab shows that the machines boot, and only read-only steps run in it.
"""

from __future__ import annotations

from labctl.base.paths import lab_paths
from labctl.base.text import Text
from labctl.lab import resolved, verdicts
from labctl.lab.progress import UpProgress
from labctl.lab.up.plan import Until
from labctl.lab.up.request import UpRequest, mode_of
from labctl.lab.verdicts import AcceptanceVerdict, Combination


def suffices(candidate: Combination) -> bool:
    """Whether the candidate is untested, and adds only labctl's own VM layer to an image that has passed."""
    if candidate.mode != "vm" or candidate.vm_image or candidate.libvirt_uri or verdicts.load(candidate):
        return False
    passed = [verdict.combination for verdict in verdicts.load_all() if verdict.passed]
    return any(other.image == candidate.image and other.mode == "container" for other in passed)


def test(request: UpRequest, progress: UpProgress) -> None:
    """Test a new lab if that suffices. A failure is only a note, because the lab file may be its cause."""
    record = resolved.known(lab_paths(request.lab))
    lab, options = record.lab, request.options
    if options.vm_image or options.libvirt_uri or record.until is not Until.ALL or not lab.cluster.enabled:
        return
    candidate = Combination(
        family=lab.family, image=record.image, driver=lab.storage.driver, mode=mode_of(lab)
    )
    if not suffices(candidate):
        return
    from labctl.trials.acceptance.steps import AcceptanceTest  # imports the course, which is slow

    with progress.during(Text("checks")):
        progress.say(Text("checking the image's units, paths, programs and agents"))
        steps = AcceptanceTest(candidate, request, progress.say, lab.name)
        failure = steps.run_read_only()
    if failure is None:
        tolerated = tuple(sorted(steps.tolerated_units))
        verdicts.save(AcceptanceVerdict(combination=candidate, passed=True, tolerated_units=tolerated))
        return
    command = f"labctl doctor --accept --mode vm --family {lab.family}"
    progress.notes.append(
        Text("{reason} To test the image fully: {command}", reason=failure.error.message, command=command)
    )
