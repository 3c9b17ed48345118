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
from labctl.lab.prompt import prompt_limits
from labctl.lab.prompt.prompt_rule import Rule, literal
from labctl.labfile.family import Family, load_family
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import File, NodeAccess

PATH = "/etc/profile.d/labctl-prompt-advice.sh"  # read after labctl-history.sh, which sets PROMPT_COMMAND
SLIDES = "centos"
SECONDS = 15.0
ADVICE_WIDTH, ADVICE_WIDTH_HANGUL = 70, 36  # in characters; Hangul is two columns wide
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
    """Rewrite the shell profile that prints advice, in the nodes that respond.

    A node restored from a snapshot may lack the profile, or have it in another language.
    """
    nodes = {node.name: access(node.name) for node in lab.nodes}

    def write(node: NodeSpec) -> None:
        content = profile(lab, node).content.decode()
        with contextlib.suppress(LabError):
            nodes[node.name].run(["sh", "-c", 'cat >"$0"', PATH], stdin=content, timeout=SECONDS, check=False)

    in_parallel(write, lab.nodes)


def _message(rule: Rule) -> str:
    """Return the rule's translated and wrapped advice, followed by its command."""
    advice = current().translate(rule.advice)
    width = ADVICE_WIDTH if advice.isascii() else ADVICE_WIDTH_HANGUL
    rows = textwrap.wrap(advice, width, break_long_words=False, break_on_hyphens=False)
    advice_lines = [f"labctl: {row}" for row in rows]
    command_lines = [f"    {line}" for line in rule.command.splitlines()]
    return "\n".join([*advice_lines, *command_lines])


def rules(lab: LabSpec, node: NodeSpec) -> Iterator[Rule]:
    family = lab.family_of(node)
    yield from prompt_limits.rules(lab, node)
    yield from _missing_programs(family)
    yield from _failing_commands(family)
    yield from _renamed_paths_and_units(family, load_family(SLIDES))


def _uses_apt(family: Family) -> bool:
    return bool(family.suite) or not {"debian", "ubuntu"}.isdisjoint(family.os_ids)


def _missing_programs(family: Family) -> Iterator[Rule]:
    """Yield the advice that a node's shell prints for programs that guides use, but the node lacks.

    A Rule has a condition ("missing": command not found; "failed": nonzero exit), a regular expression for
    the command, the advice, and optionally a command to suggest and a shell test that must also succeed.
    """
    install = "apt-get update && apt-get install PACKAGE" if _uses_apt(family) else "dnf install PACKAGE"
    other_manager = Text("Exercise day1/install practises the installation. On this node, use:")
    yield Rule("missing", "dnf|yum|zypper|repoquery|pip3", other_manager, install)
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
    """Yield the advice that a node's shell prints for commands that fail in the form that guides use.

    A Rule has a condition, a regular expression for the command line, the advice, and a command to suggest.
    Its `test` is shell code that must also succeed; it can read the command line as $line.
    """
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


def _renamed_paths_and_units(family: Family, slides: Family) -> Iterator[Rule]:
    """Yield the shell's advice for each path and unit whose name differs from that in the course's slides.

    family: the node's distribution.  slides: the distribution for which the slides were written.
    A Rule shows its advice after a command that matches its pattern: "always", or only if it "failed".
    """
    for slide_name, actual_name in _differences(slides.paths, family.paths):
        # Even on success: an editor creates the missing file, which nothing reads.
        yield Rule("always", literal(slide_name), _renamed(slide_name, actual_name))
    slide_name = f"/etc/{slides.values.get('web_server', 'httpd')}"
    actual_name = f"/etc/{family.values.get('web_server', 'httpd')}"
    if slide_name != actual_name:
        # Match the web server's directory, or its conf/, but no file in them: those have rules of their own.
        only_directory = f"{literal(slide_name)}(/conf)?/?([^[:alnum:]/._-].*)?$"
        yield Rule("always", only_directory, _renamed(slide_name, actual_name))
    for slide_name, actual_name in _differences(slides.units, family.units):
        name = literal(slide_name.removesuffix(".service"))
        # Match the unit in a command of systemd, or as the agent of a cluster resource.
        yield Rule(
            "failed",
            rf"(systemctl|journalctl) .* {name}(\.service)?|systemd:{name}",
            _renamed(slide_name, actual_name),
        )


def _differences(slides: Mapping[str, str], actual: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield (name in the course's slides, name on this node) for each path or unit that differs.

    Both mappings have the same kind of keys; those in NO_RULE have no usable replacement. A template unit
    such as postgresql@.service counts as equal to the plain unit, which also exists.
    """
    for key, slide_name in slides.items():
        if key in NO_RULE or key not in actual:
            continue
        if actual[key].replace("@.", ".") != slide_name.replace("@.", "."):
            yield slide_name, actual[key]


def _renamed(slide_name: str, actual_name: str) -> Text:
    return Text(
        "On this node, {name} of the slides is {replacement}", name=slide_name, replacement=actual_name
    )
