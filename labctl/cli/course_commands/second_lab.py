"""Asks before an exercise creates, starts or powers off a lab."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from labctl.base.errors import ActionFailed, LabError
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.options import open_lab, showing_progress

if TYPE_CHECKING:
    from labctl.api.course.results import LabOffer
    from labctl.api.course.session import Course
    from labctl.cli.output.start_output import StartOutput


def create_first_lab(course: Course, name: str, output: StartOutput, *, yes: bool) -> bool:
    """Offer to create the course's lab, as `up` would. Returns whether the user has agreed."""
    from labctl.api.course.reading import first_briefing
    from labctl.api.up import up
    from labctl.cli.lab_commands.up import NEW_LAB_STAGES, print_notes, warn_of_no_disks

    lab = course.lab
    # This also refuses an unknown name, so that a typing error does not cost a build.
    briefing = first_briefing(_silent(course).lab, name, course.directories)
    if not yes:
        console.prose(
            Text(
                "Exercises run in a lab, and there is none yet. The first one on a host takes a few minutes,"
                " to install packages and build the node image; later ones take less than a minute."
            )
        )
        if not console.confirm(Text("Create lab {lab} now?", lab=lab.name)):
            console.prose(Text("No lab was created. `{up}` creates one.", up=f"labctl up{lab.flag}"))
            return False
    if briefing:
        output.brief(briefing)
    title = Text("{command}, lab {lab}", command="labctl up", lab=lab.name)
    with showing_progress(title, stages=NEW_LAB_STAGES) as context:
        result = up(open_lab(lab.name, context))
    print_notes(result)
    warn_of_no_disks(result)
    return True


def find_offer(course: Course, name: str | None, *, reset: bool, other_lab: str | None) -> LabOffer | None:
    from labctl.api.course.following import lab_change

    return lab_change(_silent(course), name, reset=reset, other_lab=other_lab)


def _silent(course: Course) -> Course:
    return course.with_context(on_event=None)  # start() repeats the warnings


def ask(offer: LabOffer, course: Course) -> bool:
    """Ask one question about everything that the offer involves, unless the course just continues."""
    stays = offer.lab == course.active_lab() if offer.needs else not offer.resumes
    if stays and not offer.power_off:
        return True
    _explain(offer, course.lab.name)
    if console.confirm(_question(offer)):
        return True
    if offer.instead:
        command = f"labctl exercise {offer.instead}{course.lab.flag}"
        console.prose(
            Text("Nothing was changed. The next exercise that this lab can run: `{next}`", next=command)
        )
    else:
        console.prose(Text("Nothing was changed."))
    return False


def _explain(offer: LabOffer, home: str) -> None:
    if offer.needs:
        console.prose(
            Text(
                "Exercise {id} needs {what}. It can run in a second lab; your work in lab {home} is kept, and"
                " your progress counts in both.",
                id=offer.exercise,
                what=offer.needs,
                home=home,
            )
        )
    else:
        console.prose(
            Text("Exercise {id} runs in lab {lab}, which is powered off.", id=offer.exercise, lab=offer.lab)
        )
    if offer.forecast:
        console.prose(offer.forecast)
    if not offer.exists:
        console.script("    ", f"labctl {' '.join(offer.up)}", style="dim")
    if offer.power_off:
        console.prose(
            Text(
                "There is enough memory only if lab {labs} is powered off first. Its disks, snapshots and"
                " active exercise are kept, and `labctl exercise` starts it again when it is needed.",
                labs=", ".join(offer.power_off),
            )
        )


def _question(offer: LabOffer) -> Text:
    if offer.power_off:
        labs = ", ".join(offer.power_off)
        return Text("Power off lab {labs} and continue in lab {lab}?", labs=labs, lab=offer.lab)
    if not offer.exists:
        return Text("Create lab {lab} and continue there?", lab=offer.lab)
    if offer.resumes:
        return Text("Continue the exercise in lab {lab}?", lab=offer.lab)
    return Text("Reset lab {lab} and continue there?", lab=offer.lab)


def reported(error: LabError, offer: LabOffer | None) -> LabError:
    """The error to report. Scripts that call ./lab rely on one code if new machines do not start."""
    if not (offer and offer.machines and os.environ.get("LABCTL_INVOKED_AS")):
        return error
    if error.code.startswith("exercise.") or open_lab(offer.lab).exists:
        return error
    return ActionFailed(
        Text("Lab {lab} could not be started.", lab=offer.lab),
        details=error.text,
        fix=offer.command,
        code="exercise.lab_not_started",
    )
