"""Whether a lab's nodes reach their distribution's packages, for the exercises that need a `mirror`.

Unlike the other needs, this one does not follow from the lab's description, and a second lab would lack it
too. The last result is kept among the lab's logs, so that suggestions need no new test.
"""

from __future__ import annotations

import os
import shlex
import time
from dataclasses import replace
from typing import Any, Final

from labctl.base.errors import HostLacks, LabError, suppress_full_disk
from labctl.base.paths import LabPaths, lab_flag
from labctl.base.run import RunResult
from labctl.base.stored_file import StoredFile
from labctl.base.text import Joined, Text
from labctl.base.threads import in_parallel
from labctl.course.catalog import Catalog
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.course.steps import AS_LOGGED_IN
from labctl.diagnose.gather import why_no_outside
from labctl.host.mirror import EL_VARIABLE, VARIABLE
from labctl.host.proxy import host_proxy
from labctl.labfile.family import load_family
from labctl.labfile.model import LabSpec

RESULT_FILE: Final = StoredFile(dict, is_cache=True)
TEST_SECONDS: Final = 30.0
REUSE_SECONDS: Final = 5.0  # one command chooses its exercise several times
UNTESTABLE: Final = 90  # the exit code of TEST in a node that an exercise has broken
# Downloads one index into a temporary directory. The options undo those of day4/rolling-update.
TEST: Final = f"""
[ "$(ip route show default)" ] || exit {UNTESTABLE}
directory=$(mktemp -d) || exit {UNTESTABLE}
trap 'rm -rf "$directory"' EXIT
if command -v dnf >/dev/null; then
  dnf makecache --quiet --repo=highavailability --setopt=reposdir=/etc/yum.repos.d \\
    --setopt={{cachedir,logdir,persistdir}}="$directory" \\
    --setopt=timeout=10 --setopt=retries=1 --setopt='*.skip_if_unavailable=0'
else
  index=$(apt-get update --print-uris -o Dir::Etc::sourcelist=sources.list \\
    -o Dir::Etc::sourceparts=sources.list.d | cut -d "'" -f 2 | grep -m 1 '/InRelease$')
  [ "$index" ] || exit {UNTESTABLE}
  /usr/lib/apt/apt-helper -o APT::Sandbox::User=root -o Acquire::Retries=0 -o Acquire::http::Timeout=10 \\
    download-file "$index" "$directory/index"
fi
"""


def is_missing(env: ExerciseEnv, paths: LabPaths, *, is_running: bool) -> bool:
    """Return whether the nodes cannot reach a package mirror. The test does not change the lab.

    The result is stored, and reused for REUSE_SECONDS. is_running: the lab is up, so its nodes can be asked.
    """
    age = time.time() - _last_test(paths).get("at", 0)
    if 0 <= age < REUSE_SECONDS:
        return _was_missing(paths)
    reachable, output = _test(env, is_running=is_running)
    result = {"at": time.time(), "reachable": reachable, "output": output}
    with suppress_full_disk():
        paths.logs.mkdir(exist_ok=True)
        RESULT_FILE.write(paths.mirror_test, result)
    return not reachable


def usable_part(course: Catalog, paths: LabPaths) -> Catalog:
    """The course without the exercises that need a mirror, if the lab's last test found none."""
    if not _was_missing(paths):
        return course
    others = tuple(exercise for exercise in course.exercises if not exercise.needs_mirror)
    return replace(course, exercises=others)


def refusal(exercise: Exercise, lab: LabSpec, paths: LabPaths) -> HostLacks:
    """Return the error for an exercise that needs a package mirror, after is_missing() has found none."""
    lab_option = lab_flag(lab.name)
    alternative = Text(
        "The lab was not changed. The other exercises need no mirror, and `{command}` continues with them.",
        command=f"labctl exercise {'path' if exercise.path else exercise.day}{lab_option}",
    )
    return HostLacks(
        Text("Exercise {id} installs packages, but the nodes cannot reach a package mirror.", id=exercise.id),
        details=Joined("\n", filter(None, [_last_test(paths).get("output"), alternative])),
        fix=_advice(lab),
        code="exercise.no_mirror",
    )


def _advice(lab: LabSpec) -> Text:
    """Return how to give the nodes a package mirror."""
    if lab.isolated:
        return Text("use a lab whose file does not have `isolated: true`")
    family = load_family(lab.family)
    variable = VARIABLE if family.suite else EL_VARIABLE  # Enterprise Linux has no suite
    up = f"labctl up{lab_flag(lab.name)}"
    has_moved = family.has_ended and family.archive and os.environ.get(variable) != family.archive
    if has_moved and _host_may_reach_mirror():
        return Text(
            "{title} reached its end of life on {date}, and its packages have moved to an archive. Run"
            " `{mirror}` and then `{up}`. Do not use this variable for labs of another distribution",
            title=family.title,
            date=str(family.end_of_life),
            mirror=f"export {variable}={shlex.quote(family.archive)}",
            up=up,
        )
    return Text(
        "connect this host to the internet, or name a mirror with `{mirror}` or a proxy with `{proxy}`;"
        " then run `{up}`",
        mirror=f"export {variable}=URL",
        proxy="export http_proxy=URL https_proxy=URL",
        up=up,
    )


def _last_test(paths: LabPaths) -> dict[str, Any]:
    return RESULT_FILE.read(paths.mirror_test) or {}


def _was_missing(paths: LabPaths) -> bool:
    return _last_test(paths).get("reachable") is False


def _test(env: ExerciseEnv, *, is_running: bool) -> tuple[bool, str]:
    """Return whether a mirror is reachable, and otherwise the package manager's error, if there is one.

    The previous exercise may have broken some nodes, so one node's success is enough.
    is_running: the lab is up. If it is not, or no node can run the test, the host's settings decide.
    """
    if env.lab.isolated:
        return False, ""

    def run_test(node: str) -> RunResult | None:
        try:
            return env.node(node).run([*AS_LOGGED_IN, "bash", "-c", TEST], timeout=TEST_SECONDS, check=False)
        except LabError:
            return None

    answers = in_parallel(run_test, env.node_names) if is_running else []
    conclusive = [answer for answer in answers if answer is not None and answer.rc != UNTESTABLE]
    if not conclusive:
        return _host_may_reach_mirror(), ""
    if any(result.ok for result in conclusive):
        return True, ""
    first_error_line = conclusive[0].stderr.strip().partition("\n")[0]
    return False, first_error_line


def _host_may_reach_mirror() -> bool:
    """Guess from the host's settings and network whether a mirror is reachable, if no node can test it."""
    has_own_mirror = os.environ.get(VARIABLE) or os.environ.get(EL_VARIABLE)
    return bool(has_own_mirror or host_proxy()) or not why_no_outside()
