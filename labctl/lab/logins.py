"""The login checks of `validate`: ssh by key, ssh by password, and pcsd, on every node.

Everything else enters a node through its engine or with a token, which works even if PAM refuses all logins.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import NamedTuple

from labctl.base.deadline import scaled
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths, for_lab
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.bubble.start import Bubble
from labctl.diagnose.checks.causes import of_machine
from labctl.diagnose.checks.result import CheckProblem, CheckResult, failed, in_node, passed, skipped
from labctl.guest import scripts
from labctl.guest.scripts.log_in import KEYS, REJECTED
from labctl.lab.transport import root_at, ssh_options
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.cluster import secrets
from labctl.nodes.engine.base import Engine
from labctl.nodes.facts import Facts, NodeFacts

KEY, PASSWORD, PCSD = "login.key", "login.password", "login.pcsd"
LOGINS = {
    KEY: Text("ssh login as root with the lab's key"),
    PASSWORD: Text("ssh login as root with the lab's password"),
    PCSD: Text("pcsd login as hacluster with the lab's password"),
}


class PasswordLogin(NamedTuple):
    service: str
    account: str


BY_PASSWORD = {PASSWORD: PasswordLogin("ssh", "root"), PCSD: PasswordLogin("pcsd", "hacluster")}
LOGIN_SECONDS = 20.0
PARALLEL_NODES = 4  # password hashing is slow by design


@dataclass(frozen=True)
class Logins:
    """Tests the logins of a running lab. facts: used to tell whether sshd and pcsd are running."""

    lab: LabSpec
    paths: LabPaths
    bubble: Bubble
    engine: Engine
    facts: Facts

    def check(self) -> list[CheckResult]:
        """Return one result per login and node. A node in a bad state yields results, not an exception."""
        with ThreadPool(PARALLEL_NODES) as pool:
            by_node = list(pool.map(self._check_node, self.lab.nodes))
        checks = [check for check in LOGINS if check != PCSD or self.lab.cluster.enabled]
        return [results[check] for check in checks for results in by_node]

    def _check_node(self, node: NodeSpec) -> dict[str, CheckResult]:
        """Try to log in to one node with ssh by key, with ssh by password, and to pcsd.

        Returns the result of each by its check id: passed, failed, or skipped if it could not be tested.
        """
        results: dict[str, CheckResult] = {}
        to_test = []
        for check in LOGINS:
            if reason := self._skip_reason(check, node):
                results[check] = skipped(check, node.name, reason)
            else:
                to_test.append(check)
        if not to_test:
            return results
        key = secrets.load_or_make(self.paths.secrets, self.lab.name).ssh_public.strip()
        password_checks = [check for check in to_test if check in BY_PASSWORD]
        # This runs even without password checks, because it also looks for the key in authorized_keys.
        errors, key_listed = self._log_in_by_password(node, key, password_checks)
        if KEY in to_test:
            errors[KEY] = self._log_in_by_key(node)
        for check, error in errors.items():  # the error is "" if the login has worked
            if not error:
                results[check] = passed(check, node.name, Text("{login} works.", login=LOGINS[check]))
            elif reason := self._why_inconclusive(check, node, error):
                results[check] = skipped(check, node.name, reason)
            else:
                hint = _suggested_command(check, node, errors, key, key_listed=key_listed)
                results[check] = failed(
                    check, node.name, _problem(check, node, error), for_lab(self.lab.name, hint)
                )
        return results

    def _why_inconclusive(self, check: str, node: NodeSpec, error: str) -> str:
        """Return the reason why a failed login does not show a problem of the node; "" if it does."""
        # A plain node runs the user's own image, which need not contain sshpass.
        if node.is_plain and "'sshpass'" in error:
            return Text("{node} has no sshpass to test the login with.", node=node.name)
        if error == REJECTED and self._has_other_password(node, check):
            return Text(
                "The password of {user} was changed on this node, so the login was not tested.",
                user=BY_PASSWORD[check].account,
            )
        return ""

    def _password(self, check: str) -> str:
        credentials = self.lab.credentials
        return credentials.hacluster_password if check == PCSD else credentials.root_password

    def _has_other_password(self, node: NodeSpec, check: str) -> bool:
        """Whether a user has changed the password of the account that this login check uses.

        A locked account does not count, and neither does a node that cannot be asked.
        """
        # A usable hash starts with "$", and a locked one with "!". has_password.py ($0) compares the hash of
        # the account ($1) with the password on standard input, and prints "match" or "mismatch".
        script = """grep -q "^$1:[$]" /etc/shadow && python3 -IS -c "$0" "$1" """
        argv = ["sh", "-c", script, scripts.source("has_password.py"), BY_PASSWORD[check].account]
        try:
            done = self.engine.node(node.name).run(argv, stdin=self._password(check), timeout=LOGIN_SECONDS)
        except LabError:
            return False
        return done.stdout == "mismatch"

    def _skip_reason(self, check: str, node: NodeSpec) -> str:
        """Return the reason why a login cannot be tested on the node; "" if it can.

        check: the login's id. KEY is ssh with a key, PASSWORD is ssh with a password, and PCSD is pcsd.
        """
        facts = self.facts.get(node.name)
        if not isinstance(facts, NodeFacts):
            return Text(
                "Login was not tested because no data was collected from {node}; see the result of check"
                " `node.running`.",
                node=node.name,
            )
        names = ("pcsd",) if check == PCSD else ("sshd", "ssh")
        unit = facts.unit(*names)
        if unit is None or unit.active != "active":
            return Text("The systemd unit {unit} is not active.", unit=names[0])
        if check == PCSD and node.is_plain:  # it runs the user's own image
            return Text("labctl sets no password for hacluster on a plain node.")
        if check != KEY and not self._password(check):
            return Text("The lab file sets no password for this account.")
        return ""

    def _log_in_by_key(self, node: NodeSpec) -> str:
        """Log in from the host as `labctl ssh` does. Returns the error, or "" on success."""
        timeout = scaled(LOGIN_SECONDS, self.engine)
        # ssh uses the first value of each option (ssh_config(5)), so these override those of ssh_options().
        options = [
            "-o",
            "BatchMode=yes",
            "-o",
            f"ConnectTimeout={timeout / 2:.0f}",
            *ssh_options(self.paths),
        ]
        # The nodes' addresses are reachable only in the lab's network namespace.
        argv = [*self.bubble.enter("--net"), "ssh", *options, root_at(self.lab, node), "true"]
        try:
            done = run(argv, timeout=timeout, check=False)
        except LabError as error:
            return error.message
        if done.ok:
            return ""
        last_error_line = done.stderr.strip().rpartition("\n")[2]
        return last_error_line or f"exit code {done.rc}"

    def _log_in_by_password(self, node: NodeSpec, key: str, checks: list[str]) -> tuple[dict[str, str], bool]:
        """Run the script log_in.py in the node, which tries password logins to ssh or pcsd.

        Returns the error of each check ("" on success), and whether root's authorized_keys lists `key`.
        checks: the ids of the logins to try. BY_PASSWORD has the service of each.
        """
        passwords = {BY_PASSWORD[check].service: self._password(check) for check in checks}
        request = {"timeout": scaled(LOGIN_SECONDS, self.engine), "key": key, "passwords": passwords}
        argv = ["python3", "-IS", "-c", scripts.source("log_in.py")]
        try:
            done = self.engine.node(node.name).run(argv, stdin=json.dumps(request), timeout=3 * LOGIN_SECONDS)
        except LabError as error:
            # authorized_keys could not be read, so do not report the key as missing.
            return dict.fromkeys(checks, error.message), True
        answer = json.loads(done.stdout)
        errors = {check: answer["errors"][BY_PASSWORD[check].service] for check in checks}
        return errors, answer["key_listed"]


def _problem(check: str, node: NodeSpec, error: str) -> CheckProblem:
    reason = Text("the password was rejected") if error == REJECTED else error
    message = Text("{login} failed: {reason}", login=LOGINS[check], reason=reason)
    # Only the login by key comes from the host, so only that can fail because the node is unreachable.
    return CheckProblem(message, explained_by=of_machine(node.name, "reach") if check == KEY else frozenset())


def _suggested_command(
    check: str, node: NodeSpec, errors: dict[str, str], key: str, *, key_listed: bool
) -> str:
    """Return the command that fixes a failed login, or else the one that shows the node's logs.

    check: the id of the failed login (KEY, PASSWORD or PCSD).  errors: the error of each login, by that id.
    key: the lab's public ssh key.  key_listed: root's authorized_keys (the file KEYS) contains it.
    """
    if check == KEY and not key_listed:
        add_key = f'umask 077; mkdir -p {KEYS.parent}; printf "\\n%s\\n" "$0" >>{KEYS}'
        return in_node(node.name, "sh", "-c", add_key, key)
    # If a listed key is refused, too, the fault is in PAM and a new password does not help.
    is_pam_at_fault = key_listed and errors.get(KEY)
    if errors[check] == REJECTED and not is_pam_at_fault:
        return in_node(node.name, "passwd", BY_PASSWORD[check].account)
    return f"labctl logs {node.name}"
