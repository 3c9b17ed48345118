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
from labctl.course.checks.evaluator import by_query, cluster_nodes, no_cluster
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, result, silent, unanswered
from labctl.course.checks.port_check import try_port
from labctl.course.checks.problem import PROBLEM, reported
from labctl.course.environment import ExerciseEnv
from labctl.course.files.base_check import BaseCheck
from labctl.course.files.check_types import (
    CibCheck,
    CommandCheck,
    LoginCheck,
    PasswordCheck,
    PortCheck,
    RestoredCheck,
)
from labctl.guest import scripts
from labctl.nodes.facts import NodeFacts
from labctl.nodes.probe_client import run_script
from labctl.pacemaker.cib import xpaths
from labctl.pacemaker.cib.configuration import read_configuration
from labctl.pacemaker.cib.effective import effective_cib
from labctl.pacemaker.cib.nearest import nearest_entries
from labctl.pacemaker.logs.severity import is_warning, weight

ASK_SECONDS = 15.0
CONNECT_SECONDS = 5.0  # for ssh's handshake, which is slow between emulated machines
LAST_COMPARISON = re.compile(r"(?P<rest>.+\])\[@(?P<attribute>[\w-]+)='(?P<value>[^']*)'\]", re.DOTALL)
IDENTIFYING = ("id", "name", "uname")  # another value means another element, not a wrong one
MAX_OUTPUT = 300
MAX_SHOWN_COMMAND = 60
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


@by_query
def command(env: ExerciseEnv, observed: ExerciseFacts, check: CommandCheck) -> list[PointResult]:
    """Run the command on each node, and compare its exit code and output."""
    results = in_parallel(lambda name: _command_result(env, observed, check, name), observed.targets(check))
    return [_passed_anywhere(observed, check, results)] if check.any else results


@by_query
def password(env: ExerciseEnv, observed: ExerciseFacts, check: PasswordCheck) -> list[PointResult]:
    """Compare the user's password on each node."""
    return _for_each_node(observed, check, partial(_password_problems, env, check))


@by_query
def login(env: ExerciseEnv, observed: ExerciseFacts, check: LoginCheck) -> list[PointResult]:
    """Log in from the source to each node."""
    if reason := silent(observed, check.source):
        return [result(observed, check, check.source, [reason])]
    return _for_each_node(observed, check, partial(_login_problems, env, observed, check))


@by_query
def port(env: ExerciseEnv, observed: ExerciseFacts, check: PortCheck) -> list[PointResult]:
    """Connect from the source to the port of each node."""
    if reason := silent(observed, check.source):
        return [result(observed, check, check.source, [reason])]
    return _for_each_node(observed, check, partial(_port_problems, env, observed, check))


@by_query
def cib(env: ExerciseEnv, observed: ExerciseFacts, check: CibCheck) -> list[PointResult]:
    """Search the CIB with the XPath."""
    return [result(observed, check, None, _cib_problems(env, observed, check))]


@by_query
def restored(env: ExerciseEnv, observed: ExerciseFacts, check: RestoredCheck) -> list[PointResult]:
    """Look up the snapshot and the lab's last restore."""
    return [result(observed, check, None, _restore_problems(env, observed, check))]


def _for_each_node(
    observed: ExerciseFacts, check: BaseCheck, find_problems: Callable[[str], list[str]]
) -> list[PointResult]:
    """Judge the check's nodes in parallel. A node that has not answered the probe fails without a query."""

    def result_of(node: str) -> PointResult:
        reason = silent(observed, node)
        return result(observed, check, node, [reason] if reason else find_problems(node))

    return in_parallel(result_of, observed.targets(check))


def _passed_anywhere(observed: ExerciseFacts, check: CommandCheck, results: list[PointResult]) -> PointResult:
    """Merge the nodes' results into one, which fails only if the check has failed on every node."""
    if not all(outcome.failed for outcome in results):
        return result(observed, check, None, [])
    findings = dict.fromkeys(problem for outcome in results for problem in outcome.found)
    is_symptom = any(outcome.is_symptom for outcome in results)
    return result(observed, check, None, list(findings), is_symptom=is_symptom)


def _command_result(env: ExerciseEnv, observed: ExerciseFacts, check: CommandCheck, node: str) -> PointResult:
    """Run the check's command on one node, and judge its exit code and output.

    A failure counts as a mere symptom, unless the command has explained it by calling `problem`.
    """

    def failed(problem: str, *, is_symptom: bool = False) -> PointResult:
        return result(observed, check, node, [problem], is_symptom=is_symptom)

    if why := silent(observed, node):
        return failed(why)
    short = check.run if "\n" not in check.run and len(check.run) <= MAX_SHOWN_COMMAND else ""
    what = Text("`{run}`", run=short) if short else Text("the check's command")
    right = _expected_output(check) if short else ""
    script = PROBLEM + check.run if "problem " in check.run else check.run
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
    if any(_output_differs(check, answer.stdout)):
        return failed(_found(check, what, right, answer.stdout, None), is_symptom=True)
    return result(observed, check, node, [])


def _expected_output(check: CommandCheck) -> str:
    """Return the expected output if it is a single line, or else ""."""
    right = (check.contains or check.equals or "").strip()
    return "" if "\n" in right else right


def _output_differs(check: CommandCheck, output: str) -> Iterator[bool]:
    """Yield for each of the check's conditions on the output whether it is violated."""
    if check.equals is not None:
        yield output.strip() != check.equals.strip()
    if check.contains is not None:
        yield check.contains not in output
    if check.lacks is not None:
        yield check.lacks in output
    if check.matches is not None:
        yield re.search(check.matches, output, re.DOTALL | re.MULTILINE) is None


def _found(check: CommandCheck, what: str, right: str, output: str, rc: int | None) -> str:
    """Describe how a command has failed.

    what: names the command.  right: the expected output, if it may be shown.
    rc: the exit code if it is the wrong one; None if only the output differs.
    """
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
    """Return the line of a failed command's output that tells most about the error, or else all of it."""
    errors = [line for line in output.splitlines() if is_warning(line) and weight(line)]
    return max(errors, key=weight, default=output)


def _shortened(output: str) -> str:
    """Put the output on one line. Of a long one, only the end remains, or the title of a web page."""
    text = " | ".join(output.strip().splitlines())
    if len(text) <= MAX_OUTPUT:
        return text
    page = PAGE_TITLE.match(output)
    if page and (title := " ".join(html.unescape(page["title"]).split())):
        return Text('a web page with the title "{title}"', title=title[:MAX_OUTPUT])
    return f"…{text[-MAX_OUTPUT:]}"


def _password_problems(env: ExerciseEnv, check: PasswordCheck, node: str) -> list[str]:
    """Compare the password with the hash in the node's /etc/shadow."""
    user = check.user
    argv = ["python3", "-IS", "-c", scripts.source("has_password.py"), user]
    try:
        verdict = run_script(env.node(node), argv, ASK_SECONDS, check.password).strip()
    except LabError as error:
        return [unanswered(node, error)]
    if verdict == "no-user":
        return [Text("user {user} does not exist", user=user)]
    return [] if verdict == "match" else [Text("{user} has a different password, or none", user=user)]


def _login_problems(env: ExerciseEnv, observed: ExerciseFacts, check: LoginCheck, name: str) -> list[str]:
    """Try a key login from the source to one node, by its short and by its full name."""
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
    """Explain a failed login if ssh on the source has no key to offer. Otherwise return ""."""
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


def _port_problems(env: ExerciseEnv, observed: ExerciseFacts, check: PortCheck, name: str) -> list[str]:
    """Connect to one node's port, and report if it is open or closed against the expectation."""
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


def _cib_problems(env: ExerciseEnv, observed: ExerciseFacts, check: CibCheck) -> list[str]:
    """Count the XPath's matches. Without any, show the values or entries that the CIB has instead."""
    running = cluster_nodes(observed, check)
    if not running:
        return [no_cluster(observed.targets(check))]
    node, xpath = env.node(running[0]), check.xpath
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
    nearest = [] if found or actual else _nearest_entries(observed.answered[node.name], xpath)
    if check.found is not None:
        return [check.found.text, *actual, *nearest]
    if not found:
        return actual or [Text("the cluster configuration has no matching entry"), *nearest]
    ids = ", ".join(element.get("id", element.tag) for element in found)
    return [Text("the cluster configuration has the wrong number of matching entries: {ids}", ids=ids)]


def _nearest_entries(facts: NodeFacts, xpath: str) -> list[str]:
    configuration = read_configuration(facts.configuration_xml)
    return nearest_entries(configuration, xpath) if configuration else []


def _actual_values(search: Callable[[str], list[ET.Element]], xpath: str) -> list[str]:
    """Report the value that the CIB has, if only the XPath's last comparison has failed.

    For `//nvpair[@name='a'][@value='1']`, it searches `//nvpair[@name='a']`, and shows that `value`.
    """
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


def _restore_problems(env: ExerciseEnv, observed: ExerciseFacts, check: RestoredCheck) -> list[str]:
    """Report unless the snapshot exists, and the lab was last restored from it after it was taken."""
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
