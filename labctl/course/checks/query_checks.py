"""Checks that run a read-only command in the nodes."""

from __future__ import annotations

import html
import re
from collections.abc import Callable, Iterator
from functools import partial
from xml.etree import ElementTree as ET

from labctl.base.deadline import scaled
from labctl.base.errors import LabError, TimedOut
from labctl.base.text import Joined, Text
from labctl.base.threads import in_parallel
from labctl.course.checks import event_checks, intact
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, result, silent, unanswered
from labctl.course.checks.port_check import try_port
from labctl.course.checks.problem import PROBLEM, reported
from labctl.course.checks.scheduler_checks import problems
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import (
    CibCheck,
    CommandCheck,
    EventsCheck,
    IntactCheck,
    LoginCheck,
    PasswordCheck,
    PortCheck,
    QueryCheck,
    RestoredCheck,
    SchedulerCheck,
)
from labctl.diagnose.checks.cluster import views
from labctl.guest import scripts
from labctl.nodes.probe_client import run_script
from labctl.pacemaker.cib import xpaths
from labctl.pacemaker.cib.effective import effective_cib
from labctl.pacemaker.logs.severity import is_warning, weight

ASK_SECONDS = 15.0
CONNECT_SECONDS = 5.0  # for ssh's handshake, which is slow between emulated machines
LAST_COMPARISON = re.compile(r"(?P<rest>.+\])\[@(?P<attribute>[\w-]+)='(?P<value>[^']*)'\]", re.DOTALL)
IDENTIFYING = ("id", "name", "uname")  # another value means another element, not a wrong one
MAX_OUTPUT = 300
PAGE_TITLE = re.compile(r"\s*<.*?<title>(?P<title>[^<]*)</title>", re.DOTALL | re.IGNORECASE)
SSH = (
    "ssh", "-n", "-o", "BatchMode=yes", "-o", "PreferredAuthentications=publickey",
    "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR",
    "-o", "ControlPath=none",
)  # fmt: skip
# Fails if ssh has a key to offer to $0. Otherwise it prints the private keys in ~/.ssh, which ssh ignores.
UNUSED_KEYS = """
for file in $(ssh -G "$0" | sed -n 's/^identityfile //p'); do
  [ ! -s "${file/#'~'/$HOME}" ] || exit 1
done
grep -ls 'PRIVATE KEY' ~/.ssh/* || true
"""
# What `pcs cluster status` and `pcs pcsd status` print for a node whose token they lack.
UNTRUSTED = re.compile(r"^\s*(\S+): Unable to authenticate", re.MULTILINE)


def ask(env: ExerciseEnv, observed: ExerciseFacts, check: QueryCheck) -> list[PointResult]:
    """Evaluate a check. A broken lab gives failed results, not an exception."""
    if isinstance(check, CibCheck):
        return [result(observed, check, None, _cib(env, observed, check))]
    if isinstance(check, SchedulerCheck):
        return [result(observed, check, None, _scheduler(env, observed, check), is_symptom=True)]
    if isinstance(check, EventsCheck):
        found = event_checks.problems(env, observed, check, _members(observed, check))
        return [result(observed, check, None, found)]
    if isinstance(check, IntactCheck):
        return [result(observed, check, None, intact.problems(env, observed, check), is_symptom=True)]
    if isinstance(check, RestoredCheck):
        return [result(observed, check, None, _restored(env, observed, check))]
    if isinstance(check, CommandCheck):
        results = in_parallel(lambda name: _command(env, observed, check, name), observed.targets(check))
        return [_any(observed, check, results)] if check.any else results
    if isinstance(check, PasswordCheck):
        return _each(observed, check, lambda name: _password(env, check, name))
    if why := silent(observed, check.source):
        return [result(observed, check, check.source, [why])]
    if isinstance(check, LoginCheck):
        return _each(observed, check, lambda name: _login(env, observed, check, name))
    return _each(observed, check, lambda name: _port(env, observed, check, name))


def _each(observed: ExerciseFacts, check: QueryCheck, test: Callable[[str], list[str]]) -> list[PointResult]:
    def result_of(node: str) -> PointResult:
        why = silent(observed, node)
        return result(observed, check, node, [why] if why else test(node))

    return in_parallel(result_of, observed.targets(check))


def _any(observed: ExerciseFacts, check: CommandCheck, results: list[PointResult]) -> PointResult:
    """One result that fails only if the check has failed on every node."""
    if not all(outcome.failed for outcome in results):
        return result(observed, check, None, [])
    findings = dict.fromkeys(problem for outcome in results for problem in outcome.found)
    is_symptom = any(outcome.is_symptom for outcome in results)
    return result(observed, check, None, list(findings), is_symptom=is_symptom)


def _command(env: ExerciseEnv, observed: ExerciseFacts, check: CommandCheck, node: str) -> PointResult:
    """A failure counts as a symptom, unless the command has named its own `problem`."""

    def failed(problem: str, *, is_symptom: bool = False) -> PointResult:
        return result(observed, check, node, [problem], is_symptom=is_symptom)

    if why := silent(observed, node):
        return failed(why)
    command = env.fill(check.run)
    short = command if "\n" not in command and len(command) <= 60 else ""
    what = Text("`{run}`", run=short) if short else Text("the check's command")
    right = _expected_output(env, check) if short else ""
    script = PROBLEM + command if "problem " in command else command
    try:
        answer = env.node(node).run(["bash", "-c", script], timeout=check.timeout, check=False)
    except LabError as error:
        if isinstance(error, TimedOut):  # the node ends the command itself, so the host is overloaded
            observed.late.add(node)
        return failed(unanswered(node, error))
    if answer.timed_out:
        seconds = f"{scaled(check.timeout, observed):.0f}"
        # A timeout never passes, whatever exit code the check expects.
        late = Text(
            "{what} timed out after {seconds} s; the lab is busy, so run the check again",
            what=what,
            seconds=seconds,
        )
        return failed(late, is_symptom=True)
    if problem := reported(answer.stderr):
        return failed(problem)
    if check.rc is not None and answer.rc != check.rc:
        output = answer.stderr.strip() or answer.stdout
        return failed(_found(check, what, right, output, answer.rc), is_symptom=True)
    if any(_differs(env, check, answer.stdout)):
        return failed(_found(check, what, right, answer.stdout, None), is_symptom=True)
    return result(observed, check, node, [])


def _expected_output(env: ExerciseEnv, check: CommandCheck) -> str:
    """The expected output if it is a single line, else ""."""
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


def _found(check: CommandCheck, what: str, right: str, output: str, rc: int | None) -> str:
    if check.found is not None:
        return check.found.text
    if names := UNTRUSTED.findall(output):
        return Text(
            "pcs cannot authenticate to {names}; run `pcs host auth -u hacluster {names}` on a cluster node",
            names=" ".join(dict.fromkeys(names)),
        )
    text = _shortened(output if rc is None else _error_line(output))
    if rc is not None and text and check.rc == 0:
        return Text("{what} failed: {found}", what=what, found=text)
    if rc is not None:
        found = Joined("", [f"{rc} (", text, ")"]) if text else rc
        return Text("{what} exited with {found} instead of {right}", what=what, right=check.rc, found=found)
    if right:
        words = {"right": right, "found": text or Text("nothing")}
        return Text("instead of {right}, {what} printed: {found}", what=what, **words)
    return Text("{what} printed: {found}", what=what, found=text or Text("nothing"))


def _error_line(output: str) -> str:
    """The line of a failed command's output that tells most about the error; else the whole output."""
    errors = [line for line in output.splitlines() if is_warning(line) and weight(line)]
    return max(errors, key=weight, default=output)


def _shortened(output: str) -> str:
    """The output on one line. If it is too long: its end, or of a web page the title."""
    text = " | ".join(output.strip().splitlines())
    if len(text) <= MAX_OUTPUT:
        return text
    page = PAGE_TITLE.match(output)
    if page and (title := " ".join(html.unescape(page["title"]).split())):
        return Text('a web page with the title "{title}"', title=title[:MAX_OUTPUT])
    return f"…{text[-MAX_OUTPUT:]}"


def _password(env: ExerciseEnv, check: PasswordCheck, node: str) -> list[str]:
    user, password = (env.fill(text, shell=False) for text in (check.user, check.password))
    argv = ["python3", "-IS", "-c", scripts.source("has_password.py"), user]
    try:
        verdict = run_script(env.node(node), argv, ASK_SECONDS, password).strip()
    except LabError as error:
        return [unanswered(node, error)]
    if verdict == "no-user":
        return [Text("user {user} does not exist", user=user)]
    return [] if verdict == "match" else [Text("{user} has a different password, or none", user=user)]


def _login(env: ExerciseEnv, observed: ExerciseFacts, check: LoginCheck, name: str) -> list[str]:
    node = observed.lab.node(name)
    problems: list[str] = []
    for word in (node.name, node.hostname):
        connect_timeout = f"ConnectTimeout={scaled(CONNECT_SECONDS, observed):.0f}"
        argv = [*SSH, "-o", connect_timeout, f"{check.user}@{word}", "true"]
        try:
            answer = env.node(check.source).run(argv, timeout=ASK_SECONDS, check=False)
        except LabError as error:
            return [unanswered(check.source, error)]
        if not answer.ok:
            if problem := _without_key(env, check, word):
                return [problem]
            output = answer.stderr.strip().splitlines()[-1:] or [str(answer.rc)]
            problems.append(
                Text(
                    "key login from {source} to {user}@{name} fails: {found}",
                    user=check.user,
                    name=word,
                    source=check.source,
                    found=output[0].strip(),
                )
            )
    return problems


def _without_key(env: ExerciseEnv, check: LoginCheck, word: str) -> str:
    """The finding if ssh has no key to offer; otherwise ""."""
    argv = ["bash", "-c", UNUSED_KEYS, f"{check.user}@{word}"]
    try:
        answer = env.node(check.source).run(argv, timeout=ASK_SECONDS, check=False)
    except LabError:
        return ""
    if not answer.ok:
        return ""
    if not (unused := answer.stdout.split()):
        return Text("root on {source} has no ssh key", source=check.source)
    return Text(
        "ssh on {source} does not use {keys}: it only tries names such as id_ed25519, and those of the option"
        " IdentityFile",
        source=check.source,
        keys=", ".join(unused),
    )


def _port(env: ExerciseEnv, observed: ExerciseFacts, check: PortCheck, name: str) -> list[str]:
    address = str(observed.lab.node(name).address(observed.lab.cluster.links[0]))
    # A node's firewall does not block the node itself, so the source's ports are tested from another one.
    source = (
        check.source if name != check.source else next(other for other in observed.nodes if other != name)
    )
    state, why = try_port(
        env.node(source),
        env.node(name),
        address,
        check.port,
        check.protocol,
        timeout_factor=observed.timeout_factor,
    )
    words = {"protocol": check.protocol.upper(), "port": check.port, "source": source, "found": why}
    if state == "untried":
        return [Text("port {port} could not be tested: {found}", **words)]
    if (state == "open") is check.open:
        return []
    return [
        (
            Text("{protocol} port {port} is not reachable from {source} ({found})", **words)
            if check.open
            else Text("{protocol} port {port} is reachable from {source}", **words)
        )
    ]


def _members(observed: ExerciseFacts, check: QueryCheck) -> list[str]:
    """The check's nodes on which a cluster is running."""
    return [name for name in views(observed.lab, observed.facts) if name in observed.targets(check)]


def _no_cluster(observed: ExerciseFacts, check: QueryCheck) -> list[str]:
    return [Text("no cluster is running on {names}", names=", ".join(observed.targets(check)))]


def _scheduler(env: ExerciseEnv, observed: ExerciseFacts, check: SchedulerCheck) -> list[str]:
    running = _members(observed, check)
    check = check.renamed(lambda name: env.fill(name, shell=False))
    return problems(observed, check, env.node(running[0])) if running else _no_cluster(observed, check)


def _cib(env: ExerciseEnv, observed: ExerciseFacts, check: CibCheck) -> list[str]:
    running = _members(observed, check)
    if not running:
        return _no_cluster(observed, check)
    node, xpath = env.node(running[0]), env.fill(check.xpath, shell=False)
    try:
        if check.effective:
            search = partial(xpaths.in_document, node, effective_cib(observed.cib(node)))
        else:
            search = partial(xpaths.in_live_cib, node)
        found = search(xpath)
    except LabError as error:
        return [Text("the configuration (CIB) cannot be read: {found}", found=error.message)]
    if len(found) == check.count or (check.count is None and found):
        return []
    actual = [] if found else _actual_values(search, xpath)
    if check.found is not None:
        return [check.found.text, *actual]
    if not found:
        return actual or [Text("the cluster configuration has no matching entry")]
    ids = ", ".join(element.get("id", element.tag) for element in found)
    return [Text("the cluster configuration has the wrong number of matching entries: {ids}", ids=ids)]


def _actual_values(search: Callable[[str], list[ET.Element]], xpath: str) -> list[str]:
    """If the XPath ends in a comparison of an attribute: the values of the elements that match the rest."""
    last = LAST_COMPARISON.fullmatch(xpath.strip())
    if last is None or "|" in xpath or last["attribute"] in IDENTIFYING:
        return []
    try:
        elements = search(last["rest"])
    except LabError:
        return []
    attribute = last["attribute"]
    return [
        Text(
            "{what} is {found}, not {right}",
            what=element.get("name") if element.tag == "nvpair" and attribute == "value" else attribute,
            found=value,
            right=last["value"],
        )
        for element in elements[:1]
        if (value := element.get(attribute)) is not None
    ]


def _restored(env: ExerciseEnv, observed: ExerciseFacts, check: RestoredCheck) -> list[str]:
    age = env.control.snapshots().get(check.snapshot)
    if age is None:
        return [Text("the lab has no snapshot {name}", name=check.snapshot)]
    if check.only_exists:
        return []
    last, since = env.control.restored()
    if last != check.snapshot or since >= age:
        return [
            Text("the lab has not been restored from snapshot {name} since it was taken", name=check.snapshot)
        ]
    return [why for name in observed.targets(check) if (why := silent(observed, name))]
