"""Checks that ask the nodes something by a command that changes nothing."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator
from xml.etree import ElementTree as ET

from labctl.checks.cluster import views
from labctl.course.check_types import (
    CibCheck,
    CommandCheck,
    LoginCheck,
    PasswordCheck,
    PortCheck,
    QueryCheck,
    RestoredCheck,
    SchedulerCheck,
)
from labctl.course.environment import ExerciseEnv
from labctl.course.fact_checks import Observation, PointResult, result, silent
from labctl.course.port_check import try_port
from labctl.course.scheduler_checks import problems
from labctl.engine.base import TIMEOUT_CODES
from labctl.errors import LabError
from labctl.guest import scripts
from labctl.run import Result
from labctl.text import Text
from labctl.threads import ThreadPool

ASK_SECONDS = 15.0
CONNECT_SECONDS = 5.0  # for ssh's handshake, which is slow between emulated machines
# pacemaker's CRM_EX_NOSUCH: nothing in the CIB fits the XPath (crm_error(8)).
NO_SUCH = 105
LONGEST = 300
SSH = (
    "ssh", "-n", "-o", "BatchMode=yes", "-o", "PreferredAuthentications=publickey",
    "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR",
    "-o", "ControlPath=none",
)  # fmt: skip
# Whether ssh would have a key to offer to $0: every file that its configuration names, ~ being the home.
ANY_KEY = """
set -o pipefail
ssh -G "$0" | sed -n 's/^identityfile //p' | while read -r file; do
  case $file in '~/'*) file=~/${file#'~/'} ;; esac
  [ ! -s "$file" ] || echo "$file"
done
"""
# What `pcs cluster status` and `pcs pcsd status` print for a node whose token they lack.
UNTRUSTED = re.compile(r"^\s*(\S+): Unable to authenticate", re.MULTILINE)


def ask(env: ExerciseEnv, observed: Observation, check: QueryCheck) -> list[PointResult]:
    """The results of one check. Never raises for a lab's state."""
    if isinstance(check, CibCheck):
        return [result(observed, check, None, _cib(env, observed, check))]
    if isinstance(check, SchedulerCheck):
        return [result(observed, check, None, _scheduler(env, observed, check))]
    if isinstance(check, RestoredCheck):
        return [result(observed, check, None, _restored(env, observed, check))]
    if isinstance(check, CommandCheck):
        return _each(observed, check, lambda name: _command(env, observed, check, name))
    if isinstance(check, PasswordCheck):
        return _each(observed, check, lambda name: _password(env, check, name))
    if why := silent(observed, check.source):
        return [result(observed, check, check.source, [why])]
    if isinstance(check, LoginCheck):
        return _each(observed, check, lambda name: _login(env, observed, check, name))
    return _each(observed, check, lambda name: _port(env, observed, check, name))


def _each(observed: Observation, check: QueryCheck, one: Callable[[str], list[str]]) -> list[PointResult]:
    names = observed.targets(check)
    with ThreadPool(len(names)) as pool:
        problems = pool.map(lambda name: [why] if (why := silent(observed, name)) else one(name), names)
        return [result(observed, check, name, found) for name, found in zip(names, problems, strict=True)]


def _command(env: ExerciseEnv, observed: Observation, check: CommandCheck, node: str) -> list[str]:
    command = env.fill(check.run)
    short = command if "\n" not in command and len(command) <= 60 else ""
    what = Text("`{run}`", run=short) if short else Text("the command behind this check")
    right = _wanted(env, check) if short else ""
    began = time.monotonic()
    try:
        answer = env.node(node).run(["bash", "-c", command], timeout=check.timeout, check=False)
    except LabError as error:
        return [Text("{node} does not answer: {reason}", node=node, reason=error.message)]
    if cut_off(answer, time.monotonic() - began, check.timeout):
        seconds = f"{check.timeout * observed.pace:.0f}"
        # That says nothing about the lab, whatever exit code the check wants.
        return [Text("{what} did not end within {seconds} s, the lab is busy: check again",
                     what=what, seconds=seconds)]  # fmt: skip
    if check.rc is not None and answer.rc != check.rc:
        return [_found(check, what, right, answer.stderr.strip() or answer.stdout, answer.rc)]
    if any(_differs(env, check, answer.stdout)):
        return [_found(check, what, right, answer.stdout, None)]
    return []


def cut_off(answer: Result, seconds: float, limit: float) -> bool:
    """Whether a command ended because its time was over, and not by a timeout(1) of its own before that."""
    return answer.rc in TIMEOUT_CODES and seconds >= limit


def _wanted(env: ExerciseEnv, check: CommandCheck) -> str:
    """What the output should be or hold, where that is one line; else ""."""
    right = env.fill(check.contains or check.equals or "", shell=False).strip()
    return "" if "\n" in right else right


def _differs(env: ExerciseEnv, check: CommandCheck, output: str) -> Iterator[bool]:
    def filled(text: str) -> str:
        return env.fill(text, shell=False)

    if check.equals is not None:
        yield output.strip() != filled(check.equals).strip()
    if check.contains is not None:
        yield filled(check.contains) not in output
    if check.lacks is not None:
        yield filled(check.lacks) in output
    if check.matches is not None:
        yield re.search(filled(check.matches), output, re.DOTALL | re.MULTILINE) is None


def _found(check: CommandCheck, what: str, right: str, said: str, rc: int | None) -> str:
    if check.found is not None:
        return check.found.text
    if names := UNTRUSTED.findall(said):
        return Text(
            "pcs cannot sign in to {names}: run `pcs host auth -u hacluster {names}` on a member of the"
            " cluster",
            names=" ".join(dict.fromkeys(names)),
        )
    text = " | ".join(said.strip().splitlines())
    text = text if len(text) <= LONGEST else f"…{text[-LONGEST:]}"
    if rc is not None:
        words = {"right": check.rc, "found": f"{rc} ({text})" if text else rc}
        return Text("{what} should end with {right} and ended with {found}", what=what, **words)
    if right:
        words = {"right": right, "found": text or Text("nothing")}
        return Text("{what} should say {right} and says: {found}", what=what, **words)
    return Text("{what} says: {found}", what=what, found=text or Text("nothing"))


def _password(env: ExerciseEnv, check: PasswordCheck, node: str) -> list[str]:
    user, password = (env.fill(text, shell=False) for text in (check.user, check.password))
    argv = ["python3", "-IS", "-c", scripts.source("has_password.py"), user]
    try:
        verdict = env.node(node).run(argv, stdin=password, timeout=ASK_SECONDS).stdout.strip()
    except LabError as error:
        return [Text("{node} does not answer: {reason}", node=node, reason=error.message)]
    if verdict == "no-user":
        return [Text("user {user} does not exist", user=user)]
    return [] if verdict == "match" else [Text("{user} has another password, or none", user=user)]


def _login(env: ExerciseEnv, observed: Observation, check: LoginCheck, name: str) -> list[str]:
    node = observed.lab.node(name)
    problems: list[str] = []
    for word in (node.name, node.hostname):
        patience = f"ConnectTimeout={CONNECT_SECONDS * observed.pace:.0f}"
        argv = [*SSH, "-o", patience, f"{check.user}@{word}", "true"]
        try:
            answer = env.node(check.source).run(argv, timeout=ASK_SECONDS, check=False)
        except LabError as error:
            reason = error.message
            return [Text("{node} does not answer: {reason}", node=check.source, reason=reason)]
        if not answer.ok:
            if _keyless(env, check, word):
                return [Text("root on {source} has no key yet to log in with", source=check.source)]
            said = answer.stderr.strip().splitlines()[-1:] or [str(answer.rc)]
            problems.append(
                Text(
                    "{user}@{name} does not let {source} in by key: {found}",
                    user=check.user,
                    name=word,
                    source=check.source,
                    found=said[0].strip(),
                )
            )
    return problems


def _keyless(env: ExerciseEnv, check: LoginCheck, word: str) -> bool:
    """Whether there is no key to log in with at all."""
    argv = ["bash", "-c", ANY_KEY, f"{check.user}@{word}"]
    try:
        answer = env.node(check.source).run(argv, timeout=ASK_SECONDS, check=False)
    except LabError:
        return False
    return answer.ok and not answer.stdout.strip()


def _port(env: ExerciseEnv, observed: Observation, check: PortCheck, name: str) -> list[str]:
    address = str(observed.lab.node(name).address(observed.lab.cluster.links[0]))
    # A node reaches its own ports whatever its firewall says, so another one tries those of the source.
    source = check.source if name != check.source else next(one for one in observed.nodes if one != name)
    state, why = try_port(
        env.node(source), env.node(name), address, check.port, check.protocol, pace=observed.pace
    )
    found = why
    words = {"protocol": check.protocol.upper(), "port": check.port, "source": source, "found": found}
    if state == "untried":
        return [Text("port {port} could not be tried: {found}", **words)]
    if (state == "open") is check.open:
        return []
    return [
        (
            Text("{protocol} port {port} should answer {source} and does not ({found})", **words)
            if check.open
            else Text("{protocol} port {port} should not answer {source} and does", **words)
        )
    ]


def _members(observed: Observation, check: QueryCheck) -> list[str]:
    """Those of the check's nodes on which a cluster runs."""
    return [name for name in views(observed.lab, observed.facts) if name in observed.targets(check)]


def _no_cluster(observed: Observation, check: QueryCheck) -> list[str]:
    return [Text("no cluster is running on {names}", names=", ".join(observed.targets(check)))]


def _scheduler(env: ExerciseEnv, observed: Observation, check: SchedulerCheck) -> list[str]:
    running = _members(observed, check)
    return problems(observed, check, env.node(running[0])) if running else _no_cluster(observed, check)


def _cib(env: ExerciseEnv, observed: Observation, check: CibCheck) -> list[str]:
    running = _members(observed, check)
    if not running:
        return _no_cluster(observed, check)
    xpath = env.fill(check.xpath, shell=False)
    argv = ["cibadmin", "--query", "--xpath", xpath]
    try:
        answer = env.node(running[0]).run(argv, timeout=ASK_SECONDS, check=False)
    except LabError as error:
        return [Text("the configuration (CIB) cannot be read: {found}", found=error.message)]
    if answer.rc not in (0, NO_SUCH):
        return [
            Text("the configuration (CIB) cannot be read: {found}", found=answer.stderr.strip() or answer.rc)
        ]
    found = _elements(answer.stdout) if answer.ok else []
    if len(found) == check.count or (check.count is None and found):
        return []
    if check.found is not None:
        return [check.found.text]
    if not found:
        return [Text("the cluster's configuration does not say so")]
    ids = ", ".join(one.get("id", one.tag) for one in found)
    return [Text("the cluster's configuration says otherwise: {ids}", ids=ids)]


def _elements(xml: str) -> list[ET.Element]:
    """The elements that cibadmin shows: one as it is, more within <xpath-query>."""
    try:
        root = ET.fromstring(xml.strip())  # noqa: S314 - our own nodes' Pacemaker
    except ET.ParseError:
        return []
    return list(root) if root.tag == "xpath-query" else [root]


def _restored(env: ExerciseEnv, observed: Observation, check: RestoredCheck) -> list[str]:
    age = env.host.snapshots().get(check.snapshot)
    if age is None:
        return [Text("the lab has no snapshot {name}", name=check.snapshot)]
    last, since = env.host.restored()
    if last != check.snapshot or since >= age:
        return [Text("the lab was not restored to snapshot {name} after it was made", name=check.snapshot)]
    return [why for name in observed.targets(check) if (why := silent(observed, name))]
