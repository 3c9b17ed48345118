"""Shell text is read as the real bash reads it, or refused; a command that has failed is not applied."""

import random
import shlex

import pytest

from labctl.base.errors import BadFile
from labctl.base.run import run
from labctl.pacemaker.cibfile import shell, transcript
from labctl.pacemaker.cibfile.crm_text import CrmSession
from labctl.pacemaker.cibfile.line_report import LineReport
from labctl.pacemaker.cibfile.pcs_text import PcsScript
from tests.rig.errors import raises_code

CONF = "nodelist {\nnode {\nname: oak\n}\n}\n"
SETUP = "A='x y' B= C=' z ' G='fi*' HOME=/home/me N=1\n"
READ = [
    "pcs oak{2,3} {a,'b c',}x{1..2} {08..10} {3..1} {1..7..3} {a..c} {a} '{a,b}' \\{a,b} ${A}{1,2}",
    "pcs ~ ~/cib config=~/site '~' a~ --file=~/x",
    "pcs clientspec=* regexp%web.* '*' \"$G\" \\?",
    'pcs ${B:-d} ${B-d} ${U-d} ${V:=e} $V "$B" $B a$C"b" ""$C',
    'pcs $\'a b\' $"c" price$ "\\$A"',
    'V=$C; W={a,b}; pcs "$V" $W',
    "export A=2 V=$A; pcs $V",
    "for n in {1..2} $A; do pcs oak$n; done",
    "pcs a # not continued \\\npcs b",
    "pcs a\\\\\npcs b",
    "pcs a '<<END' # <<END\npcs b",
    "role=x; pcs $role=y",
]
READ_OR_REFUSED = [
    *(f"pcs {word}" for word in ("*", "fil?", "[f]ile", "$G", "~root", "{a,{b,c}}", "{a..e..2}", "{-1..1}")),
    *(
        f"pcs {word}"
        for word in ("$$", "$?", "$#", "$1", "$((1+2))", "$[1+2]", "$'\\x41'", "${A%y}", "${#A}")
    ),
    *(
        f"{change}\npcs $N"
        for change in (
            "((N++))",
            "let N=N+1",
            "N=$((N + 1))",
            "N+=2",
            "N[0]=2",
            "printf -v N 2",
            "declare -i N=1+1",
            "eval N=2",
            "N=2 true",
            "(\nN=2\n)",
            "(true; N=2; true)",
            "{ N=2; }",
            "case a in a) N=2;; esac",
            "f() { N=2; }; N=3; f",
            "while read N; do true; done </dev/null",
            "IFS=1",
            "export N={a,b}",
        )
    ),
    ": '\npcs hidden\n'",
    "pcs 'a \\\nb'",
]
PIECES = (
    *("a", "1", "=", "/", ",", "..", "{", "}", "{a,b}", "{1..2}", "*", "~", "'q r'", "''", "\\ ", "\\,", " "),
    *("$A", "${B}", "${C}", '"$C"', "${B:-d}", "$'s'", '"a,b"', "v="),
)


def read_by_labctl(script):
    """The arguments of each call of pcs; None if one is refused."""
    report = LineReport("input")
    commands = shell.commands(transcript.lines(SETUP + script, report), report)
    calls = [command for command in commands if command.words[0] == "pcs"]
    return None if any(call.obstacle for call in calls) else [list(call.words[1:]) for call in calls]


def read_by_bash(scripts, directory):
    (directory / "file").touch()
    text = 'pcs() { for word; do printf "%s\\1" "$word"; done; printf "\\2"; }\n'
    for script in scripts:
        text += f'(eval {shlex.quote(SETUP + script)}); printf "\\3"\n'
    outputs = run(["bash"], stdin=text, cwd=directory, timeout=120).stdout.split("\3")[:-1]
    return [[call.split("\1")[:-1] for call in output.split("\2")[:-1]] for output in outputs]


def test_expansions_give_the_arguments_that_bash_gives(tmp_path):
    assert [read_by_labctl(script) for script in READ] == read_by_bash(READ, tmp_path)


def test_no_text_is_read_differently_from_bash(tmp_path):
    choices = random.Random(1).choices  # noqa: S311
    scripts = READ_OR_REFUSED + [f"pcs {''.join(choices(PIECES, k=5))}x" for _ in range(150)]
    results = [read_by_labctl(script) for script in scripts]
    for script, result, expected in zip(scripts, results, read_by_bash(scripts, tmp_path), strict=True):
        assert result in (None, expected), script
    assert sum(result is not None for result in results) > 75


@pytest.mark.parametrize(
    "text",
    [
        "pcs constraint location web rule score=1 pingd lt 1 or #uname eq oak",
        "pcs constraint location web rule score=1 (defined a or defined b) and defined c",
        "$ pcs resource update web password=a!b",
        "alias p='pcs resource'",
        "export CIB_file=draft; pcs resource delete web",
        "> pcs resource delete web",
        "pcs resource delete web{1..2000}",
        # It is not known which command has failed.
        "$ pcs resource delete web; pcs resource delete db\nError: no such resource",
        "$ for name in web db; do pcs resource delete $name; done\nError: no such resource",
        "$ pcs resource delete web\npcs resource delete db\nError: no such resource",
        "pcs resource delete web\npodman pull web\nError: no such image",
        "$ pcs resource delete web\n^C",
        "$ ./setup.sh\nError: no such resource",
        "$ pcs -f draft resource delete web\n$ pcs cluster cib-push draft\nError: unable to push cib",
    ],
)
def test_a_line_whose_effect_is_not_certain_is_refused(text):
    with raises_code("cib.not_applied", BadFile) as caught:
        PcsScript(f"\n{text}", "input")
    assert caught.value.details.parts[0].values["line"] == 2


def test_an_error_after_a_typed_loop_refuses_its_body():
    with raises_code("cib.not_applied") as caught:
        PcsScript("$ for n in 1 2\n> do\n> pcs resource delete web$n\n> done\nError: no such one", "input")
    assert caught.value.details.parts[0].values["line"] == 3


@pytest.mark.parametrize("prompt", ["", "[root@oak ~]# "])
@pytest.mark.parametrize(
    ("output", "is_applied"),
    [
        ("Assumed agent name 'ocf:heartbeat:Dummy'\nError: required option 'ip' is missing", False),
        ("Deprecation Warning: Using '--group' is deprecated\n\nError: invalid option", False),
        ("\nUsage: pcs resource create...", False),
        ("-bash: pcs: command not found", False),
        ("Warning: invalid option", True),
        ("Error: resource 'web' is not running on any node\nError: Errors have occurred", True),
    ],
)
def test_all_output_up_to_the_next_command_counts(prompt, output, is_applied):
    text = f"{prompt}pcs resource create web Dummy --wait\n{output}\n{prompt}pcs resource create db Dummy"
    created = [step.action["old"][-2] for step in PcsScript(text, "input", CONF).steps]
    assert created == (["web", "db"] if is_applied else ["db"])


@pytest.mark.parametrize("prompt", ["# ", "$ "])
def test_the_error_of_a_later_command_does_not_count(prompt):
    text = f"{prompt}pcs resource create web Dummy\n{prompt}dnf install web\nError: no such package"
    assert len(PcsScript(text, "input", CONF).steps) == 1


@pytest.mark.parametrize(("answer", "count"), [("n", 1), ("y", 2)])
def test_a_crmsh_statement_counts_if_it_was_committed_despite_its_error(answer, count):
    text = f"""$ crm configure primitive db Dummy
$ crm configure primitive web Dummy params colour=red
WARNING: web: default timeout 20s for start is smaller than the advised 40s
ERROR: web: parameter colour does not exist
Do you still want to commit (y/n)? {answer}"""
    assert len(CrmSession(text, "input").steps[0].action["load"]) == count
