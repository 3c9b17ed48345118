"""The course works on every family: its pcs syntax, its password check, its demands on the image."""

from __future__ import annotations

import re

import pytest

from labctl.api.exam.session import read_exam
from labctl.base.run import run
from labctl.course import catalog
from labctl.course.contents import named_by_exercises
from labctl.course.files.shell import programs
from labctl.guest.scripts.has_password import compare

COURSE = catalog.load()
# From pcs's CHANGELOG.md, 0.11.6 to 0.12.2: each pattern with a command that it must find.
DEPRECATED = {
    r"resource create .*--(group|before|after)\b": "pcs -f x resource create a Dummy \\\n  --group g",
    r"resource create .* (clone|promotable) .*=": "pcs resource create a Stateful promotable notify=true",
    r"resource (clone|promotable) (?!.* meta ).*=": "pcs resource clone g interleave=true",
    r"(resource|stonith) (?!move|restart).*--wait": "pcs resource enable a --wait=60",
    r"resource (delete|remove) .*--force": "pcs resource delete a --force",
    r"location add .* [-+]?(\d+|INFINITY)\b": "pcs constraint colocation add a with b -INFINITY",
    # The reverse: pcs 0.11 rejects a rule in one argument (pcs/rule.py, TokenPreprocessor), while 0.12 only
    # warns of several (pcs/cli/common/parse_args.py, get_rule_str).
    r"""location \S+ rule (\S+=\S+ )*('[^']* [^']*'|"[^"]* [^"]*")$""": (
        "pcs constraint location a rule score=1 '#uname eq n'"
    ),
    r"(destroy|confirm|unblock|device setup)\b.*--force": "pcs stonith confirm n --force",
    r"(acl|alert|constraint|location|order|property|tag) (show|list)\b": "pcs property list",
    r"defaults [\w-]+=": "pcs resource defaults resource-stickiness=1",
}


def deprecated(value) -> list[str]:
    """The deprecated pcs commands in a text, or in any text of a document."""
    if isinstance(value, dict):  # the other ways stand for learners, who do type these forms
        return deprecated([item for key, item in value.items() if key not in ("also_right", "near_miss")])
    if isinstance(value, list | tuple):
        return [command for item in value for command in deprecated(item)]
    commands = re.findall(r"\bpcs [^\n`;&|]*", str(value).replace("\\\n", ""))
    return [command for command in commands if any(re.search(form, command) for form in DEPRECATED)]


@pytest.mark.parametrize("command", DEPRECATED.values())
def test_deprecated_syntax_is_found(command):
    assert deprecated({"solution": [{"run": f"true && {command}"}]})


def test_the_exam_uses_no_deprecated_syntax():
    assert deprecated(read_exam().model_dump()) == []


def test_the_course_teaches_no_deprecated_syntax():
    pages = [
        page.read_text(encoding="utf-8")
        for page in catalog.BUILT_IN_DIRECTORY.with_name("pages").glob("*.md")
    ]
    assert pages
    assert deprecated([*pages, *(exercise.model_dump() for exercise in COURSE.exercises)]) == []


HASH = b"$5$course$AzNJDaECwYeHdk/w4.upotcnda98s3nLozqShOVK5.D"


@pytest.mark.parametrize(
    ("entry", "password", "verdict"),
    [
        (b"kim:" + HASH, "it's 암호", "match"),
        (b"kim:" + HASH, "it's", "mismatch"),
        (b"kim:!" + HASH, "it's 암호", "mismatch"),
        (b"kim:*", "*", "mismatch"),
        (b"kim:", "", "mismatch"),
        (b"kimchi:" + HASH, "it's 암호", "no-user"),
    ],
)
def test_a_password_is_compared_with_its_hash(entry, password, verdict):
    assert compare(b"root:*:1::\n\n" + entry + b":1::\n", b"kim", password.encode()) == verdict


@pytest.mark.parametrize(
    ("role", "peer", "mounted", "passes"),
    [
        ("Primary/Secondary", "", True, True),
        ("Secondary/Secondary", "", False, False),
        ("Primary", "Secondary", True, True),
        ("Secondary", "Primary", False, True),
        ("Secondary", "Secondary", False, False),
        ("Primary", "Unknown", True, False),
    ],
)
def test_the_roles_of_drbd_8_and_9(role, peer, mounted, passes):
    [check] = [check for check in COURSE.find("drbd").checks if check.id == "one"]
    tools = f"""
        drbdadm() {{ echo {role}; }}
        mountpoint() {{ return {int(not mounted)}; }}
        drbdsetup() {{
            echo exists resource name:r0 role:{role} suspended:no
            echo exists connection name:r0 peer-node-id:1 conn-name:node2 connection:Connected role:{peer}
        }}
    """
    output = run(["bash", "-c", tools + check.run], timeout=30).stdout
    assert bool(re.search(check.matches, output)) is passes


@pytest.mark.parametrize(
    ("script", "names"),
    [
        ("a x | b && ! c; v=$(d 2>&1) # e; f", "a b c d"),
        ("if LANG=C a; then timeout 5 b \\\n  c; fi", "a b"),
        ("cat <<'END' | a\nserver x\nEND\nb", "cat a b"),
        ("python3 -c '\nimport os\n' \"x; y\"", "python3"),
        ("own() { a; }\nown; cd /; ./mine; /root/mine", "a"),
        ("case $1 in\n start|stop) a ;;\n status) b ;;\nesac", "a b"),
        ("n=$((count + 1)); all=(one two); command -v a && a", ""),
    ],
)
def test_programs_of_a_script(script, names):
    assert programs(script) == set(names.split())


def test_contents_follow_family_and_mode():
    containers = named_by_exercises("centos")
    assert "httpd.service" in containers.units
    assert "/etc/httpd/conf.d" in containers.paths
    assert {"cmp", "fence_ipmilan", "ocf-tester"} <= set(containers.programs)
    assert {"ocf:heartbeat:pgsql", "ocf:pacemaker:Dummy"} <= set(containers.agents)
    assert "ocf:course:greeter" not in containers.agents, "the learner writes it"
    assert "mkfs.gfs2" not in containers.programs
    centos, debian = (named_by_exercises(name, machines=True) for name in ("centos", "debian"))
    assert "mkfs.gfs2" in centos.programs
    assert set(debian.programs) - set(centos.programs) == {"drbdadm", "drbdsetup"}
    assert set(debian.agents) - set(centos.agents) == {"ocf:linbit:drbd"}


@pytest.mark.parametrize(
    ("family", "foreign"), [("debian", {"rpm", "dnf"}), ("centos", {"apt-get", "dpkg-query"})]
)
def test_an_image_needs_no_package_tools_of_another_distribution(family, foreign):
    assert foreign.isdisjoint(named_by_exercises(family, machines=True).programs)
