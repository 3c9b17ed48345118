"""Generates a shell profile that gives advice when a command from the slides or a guide fails in a node.

The slides are written for CentOS Stream, so every path and unit that a family names differently gets a rule.
"""

from __future__ import annotations

import contextlib
import shlex
import textwrap
from collections.abc import Callable, Iterator, Mapping

from labctl.base.context import current
from labctl.base.errors import LabError
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.guest import scripts
from labctl.lab import prompt_limits
from labctl.lab.prompt_rule import Rule, literal
from labctl.labfile.family import Family, load_family
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import File, NodeAccess

PATH = "/etc/profile.d/labctl-prompt-advice.sh"  # read after labctl-history.sh, which sets PROMPT_COMMAND
SLIDES = "centos"
SECONDS = 15.0
# These keys get no rule: other families have these directories too, or their equivalents cannot be used as a
# replacement.
NO_RULE = frozenset({"sysconfig", "postgresql_bin", "target", "target_userspace", "dbus"})
# Forms of pcs 0.9, which guides for CentOS 7 use, and their successors.
OLD_PCS = {
    "cluster +auth": "host auth -u hacluster NODE",
    "cluster +setup .*--name": "cluster setup NAME NODE NODE",
    "cluster +standby": "node standby NODE",
    "cluster +unstandby": "node unstandby NODE",
}


def profile(lab: LabSpec, node: NodeSpec) -> File:
    """Return the profile for this node, in the user's language."""
    lines = [
        shlex.join(["_labctl_rule", rule.condition, rule.pattern, _message(rule), rule.test, rule.topic])
        for rule in rules(lab, node)
    ]
    return File(PATH, "\n".join([scripts.source("prompt_advice.sh"), *lines, ""]).encode())


def refresh(lab: LabSpec, access: Callable[[str], NodeAccess]) -> None:
    """Rewrite the file in the nodes that answer: a snapshot may lack it, or hold another language."""
    nodes = {node.name: access(node.name) for node in lab.nodes}

    def write(node: NodeSpec) -> None:
        content = profile(lab, node).content.decode()
        with contextlib.suppress(LabError):
            nodes[node.name].run(["sh", "-c", 'cat >"$0"', PATH], stdin=content, timeout=SECONDS, check=False)

    in_parallel(write, lab.nodes)


def _message(rule: Rule) -> str:
    advice = current().translate(rule.advice)
    width = 70 if advice.isascii() else 36  # Hangul is two columns wide
    rows = textwrap.wrap(advice, width, break_long_words=False, break_on_hyphens=False)
    return "\n".join(
        [*(f"labctl: {row}" for row in rows), *(f"    {line}" for line in rule.command.splitlines())]
    )


def rules(lab: LabSpec, node: NodeSpec) -> Iterator[Rule]:
    family = lab.family_of(node)
    yield from prompt_limits.rules(lab, node)
    yield from _missing_programs(family)
    yield from _failing_commands(family)
    yield from _other_names(family, load_family(SLIDES))


def _uses_apt(family: Family) -> bool:
    return not {"debian", "ubuntu"}.isdisjoint(family.os_ids)


def _missing_programs(family: Family) -> Iterator[Rule]:
    install = "apt-get update && apt-get install PACKAGE" if _uses_apt(family) else "dnf install PACKAGE"
    installed = Text("Everything that the course needs is installed, so skip this step. For other packages:")
    yield Rule("missing", "dnf|yum|zypper|repoquery|pip3", installed, install)
    yield Rule("missing", "rpm", Text("On this node, use:"), "dpkg -l PACKAGE")
    yield Rule(
        "missing",
        "virsh|virt-install|virt-builder",
        Text("labctl creates the nodes, so skip this step. To manage them, run on the host:"),
        "labctl power --help\nlabctl snapshot --help",
    )
    yield Rule(
        "missing",
        "vbmcd?",
        Text("Each node already has a BMC, so skip this step. To practise with it, run on the host:"),
        "labctl exercise day2/fence-ipmi",
    )
    no_selinux = Text("This node does not use SELinux, so skip this step.")
    yield Rule("missing", "[gs]etenforce|sestatus|setsebool|semanage|restorecon", no_selinux)
    yield Rule("failed", "/etc/selinux/config", no_selinux, test="! test -e /etc/selinux/config")
    yield Rule("missing", "ufw", Text("This node has firewalld instead, which is off unless you start it."))
    yield Rule("missing", "corosync-cfgtools", Text("On this node, use:"), "corosync-cfgtool -s")
    yield Rule("missing", "hexedit", Text("On this node, use:"), "od -A x -t x1z DEVICE | less")
    yield Rule("missing", "httpd", Text("On this node, use:"), "apachectl")
    on_host = Text(
        "This command runs on the host. In the web page, use the labctl tab. In a terminal, `exit` leaves the"
        " node; in `labctl work`, F2 shows a hint."
    )
    yield Rule("missing", "labctl|lab|hint|check", on_host)
    yield Rule("failed", r"\./lab", on_host)


def _failing_commands(family: Family) -> Iterator[Rule]:
    firewall = family.units.get("firewalld", "firewalld.service")
    yield Rule(
        "failed",
        "firewall-cmd",
        Text("No firewall runs on this node, so skip this step. To start it with the cluster's ports open:"),
        f"firewall-offline-cmd --add-service=high-availability\nsystemctl enable --now {firewall}",
        test=f"! systemctl is-active --quiet {firewall}",
    )
    yield Rule(
        "failed",
        "nmcli",
        Text(
            "The lab has set this node's addresses without NetworkManager, so skip this step; exercise"
            " day1/network practises it. To see them:"
        ),
        "ip -brief address",
        test=f"! systemctl is-active --quiet {family.units.get('network_manager', 'NetworkManager')}",
    )
    use = Text("On this node, use:")
    yield Rule("failed", "passwd +--stdin", use, "echo USER:PASSWORD | chpasswd")
    yield Rule("failed", "systemctl +start +--enable", use, "systemctl enable --now UNIT")
    if not _uses_apt(family):
        yield Rule("failed", "--enablerepo=ha", use, "dnf --enablerepo=highavailability install PACKAGE")
    yield Rule(
        "failed",
        "property +set .*fencing-enabled=(true|false)",
        use,
        "pcs property set stonith-enabled=VALUE",
    )
    for pattern, command in OLD_PCS.items():
        yield Rule("failed", f"pcs +{pattern}", use, f"pcs {command}")
    with_keyword = "pcs constraint colocation add RESOURCE with OTHER"
    yield Rule("failed", "colocation +add", use, with_keyword, test="[[ $line != *with* ]]")
    yield Rule(
        "failed",
        "apt(-get)? .*install",
        Text("This node has no package lists yet. First run:"),
        "apt-get update",
        test="test -d /var/lib/apt && ! compgen -G '/var/lib/apt/lists/*Packages*' >/dev/null",
    )


def _other_names(family: Family, slides: Family) -> Iterator[Rule]:
    """Yield a rule for each path and unit that the family names differently than the slides do."""
    for theirs, ours in _differences(slides.paths, family.paths):
        # Even on success: an editor creates the missing file, which nothing reads.
        yield Rule("always", literal(theirs), _renamed(theirs, ours))
    theirs, ours = (
        f"/etc/{distribution.values.get('web_server', 'httpd')}" for distribution in (slides, family)
    )
    if theirs != ours:  # the directory itself; the files in it have rules of their own
        yield Rule("always", f"{literal(theirs)}(/conf)?/?([^[:alnum:]/._-].*)?$", _renamed(theirs, ours))
    for theirs, ours in _differences(slides.units, family.units):
        name = literal(theirs.removesuffix(".service"))
        yield Rule(
            "failed", rf"(systemctl|journalctl) .* {name}(\.service)?|systemd:{name}", _renamed(theirs, ours)
        )


def _differences(slides: Mapping[str, str], actual: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield (name in the slides, actual name) for each name that differs.

    A template unit such as postgresql@.service counts as equal to the plain unit, which also exists.
    """
    for key, theirs in slides.items():
        if key not in NO_RULE and actual.get(key, theirs).replace("@.", ".") != theirs.replace("@.", "."):
            yield theirs, actual[key]


def _renamed(theirs: str, ours: str) -> Text:
    return Text("On this node, {name} of the slides is {replacement}", name=theirs, replacement=ours)
