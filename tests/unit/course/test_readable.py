"""The built-in exercises set their literals as code, and print solutions that a person would type."""

from __future__ import annotations

import re

import pytest

from labctl.course import catalog
from labctl.course.files.shell import HERE_DOCUMENT

EXERCISES = [variant for exercise in catalog.load().exercises for variant in exercise.variants()]
CODE = re.compile(r"`[^`]*`")
# With re.ASCII, a Korean particle is not a part of the word before it.
LITERAL = re.compile(
    r"""
      \b[a-z]+://\S*                                    # a URL
    | (?<![^\s("'~])/[\w.][\w./-]*                      # a path, but not "and/or"
    | \b\d{1,3}(?:\.\d{1,3}){3}\b                       # an address
    | \{(?:vip|subnet|path|disk)\.\w+\}
    | \{(?!prefix|interface)\w+\.(?:address|server|default|internal|storage)\}
    """,
    re.VERBOSE | re.ASCII,
)
RUNNER_IDIOM = re.compile(
    r"""
      2>&1
    | [<>]\s*/dev/null
    | \|\|\s*(?:true\b|:)
    | (?:^|[;&|])\s*!\s
    | \bpcs\ --version
    | (?:^|[;&|'"])\s*(?:until|while)\s(?!read\b)       # also within `bash -c '…'`
    """,
    re.VERBOSE | re.MULTILINE,
)


def bare_literals(text: str) -> list[str]:
    return LITERAL.findall(CODE.sub("code", text))


def runner_idioms(script: str) -> list[str]:
    return RUNNER_IDIOM.findall(HERE_DOCUMENT.sub(r"\2", script))


@pytest.mark.parametrize(
    ("text", "bare"),
    [
        ("Edit /etc/hosts (not `/etc/motd`)", ["/etc/hosts"]),
        ("파일(/etc/hosts)과 10.0.0.1을", ["/etc/hosts", "10.0.0.1"]),
        ("Open https://example.com", ["https://example.com"]),
        ("{vip.web} and {node1.storage}", ["{vip.web}", "{node1.storage}"]),
        ("`curl http://{vip.web}/` on node1", []),
        ("I/O, `start`/`stop`, 시작/중지, 5/10, pcs 0.11.5, {pace.start} s", []),
    ],
)
def test_bare_literals_are_found(text, bare):
    assert bare_literals(text) == bare


@pytest.mark.parametrize(
    ("script", "is_found"),
    [
        ("systemctl enable web 2>&1", True),
        ("id kim >/dev/null", True),
        ("umount /mnt || true", True),
        ("cd /\n! test -e a || rm a", True),
        ("case $(pcs --version) in", True),
        ("timeout 9 bash -c 'until ping web; do sleep 1; done'", True),
        ("cat >loop <<'END'\nwhile :; do date 2>&1; done\nEND", False),
        ("install /dev/null /var/log/alerts\ntest ! -e a", False),
    ],
)
def test_runner_idioms_are_found(script, is_found):
    assert bool(runner_idioms(script)) is is_found


@pytest.mark.parametrize("exercise", EXERCISES, ids=lambda exercise: exercise.word)
def test_literals_are_set_as_code(exercise):
    texts = [*exercise.tasks, *exercise.hints, *(note.text for note in exercise.notes)]
    assert [literal for text in texts for literal in bare_literals(f"{text.en}\n{text.ko}")] == []


@pytest.mark.parametrize("exercise", EXERCISES, ids=lambda exercise: exercise.word)
def test_printed_solutions_have_no_runner_idioms(exercise):
    assert [step.run for step in exercise.solution if step.printed and runner_idioms(step.run)] == []
