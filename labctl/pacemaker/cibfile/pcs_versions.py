"""Spells a call of pcs for the version that applies it (pcs(8), "Changes in pcs-0.11" and "0.12").

is_new means pcs 0.12 or later, as opposed to 0.11.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Sequence

from labctl.pacemaker.cibfile.pcs_syntax import SCORE, PcsCall

# Without --force, these compare their arguments with the installed agents or with the running cluster.
FORCED = re.compile(
    r"(?:(?:resource|stonith) (?:create|update|delete|remove)|stonith level add|property set|cluster setup"
    r"|quorum device add) .*"
)
ROLES = {"master": "Promoted", "slave": "Unpromoted"}
OLD_ROLE_OPTION = re.compile(r"(?i)(?<=role=)(master|slave)$")
RESOURCE_NAME = re.compile(r"(?!with$|INFINITY$)[A-Za-z_][^=]*")
RULE_OPTION = re.compile(r"[\w-]+=\S*")
RULE_TOKEN = re.compile(r'"[^"]*"|[()]|[^\s()]+')
CLONE_KEYWORDS = ("clone", "promotable")


def arguments(call: PcsCall, *, is_new: bool) -> list[str]:
    """Spell a call as arguments for pcs 0.12 (is_new) or 0.11, without the option -f."""
    call = _respelled(call, is_new=is_new)
    options = dict(call.options)
    if FORCED.fullmatch(call.text):  # it would check the installed agents or the running cluster
        options["--force"] = ""
    flags = []
    for name, value in options.items():
        if name not in ("-f", "--future"):
            flags.append(f"{name}={value}" if value else name)
    return [*flags, "--", *call.words]


def has_meta_after_clone(call: PcsCall) -> bool:
    """Whether it is `resource create … clone … meta …`, whose meaning changes with --future.

    Without that option, the primitive gets the options (pcs/cli/resource/parse_args.py, parse_create_old).
    """
    match call.words:
        case ["resource", "create", _name, _agent, *rest]:
            _, clone = _split_at_clone(rest)
            return "meta" in clone
    return False


def _respelled(call: PcsCall, *, is_new: bool) -> PcsCall:
    """Rewrite a call in the syntax of pcs 0.12 (is_new) or 0.11, where the versions differ."""
    words = [_with_new_role_name(word) for word in call.words]
    options = call.options
    match words:
        case ["constraint", "colocation", "add", *rest]:
            if len(rest) > 1 and "with" not in rest:  # pcs 0.9 accepts two names without it
                rest.insert(1, "with")
            rest = _with_score(_with_new_roles(rest), is_new=is_new)
            words = ["constraint", "colocation", "add", *rest]
        case ["constraint", "location", "add", *rest]:
            words = ["constraint", "location", "add", *_with_score(rest, is_new=is_new)]
        case ["constraint", "location", resource, "rule", *rule]:
            words = ["constraint", "location", resource, "rule", *_rule(rule, is_new=is_new)]
        case ["constraint", "rule", "add", constraint, *rule]:
            words = ["constraint", "rule", "add", constraint, *_rule(rule, is_new=is_new)]
        case ["resource", "defaults", first, *rest] if "=" in first:
            words = ["resource", "defaults", "update", first, *rest]
        case ["resource", "op", "defaults", first, *rest] if "=" in first:
            words = ["resource", "op", "defaults", "update", first, *rest]
        case ["stonith", "level", "add", level, target, *devices]:
            words = ["stonith", "level", "add", level, target, *_level_devices(devices, is_new=is_new)]
        case ["resource", "clone" | "promotable" as verb, resource, *rest]:
            words = ["resource", verb, resource, *_with_meta_keyword(rest)]
        case ["resource" | "stonith" as kind, "create", name, agent, *rest] if "--future" in options:
            rest, group_options = _without_group_keywords(rest)
            words = [kind, "create", name, agent, *_without_meta_of_clone(rest)]
            options = options | group_options
    return PcsCall(tuple(words), options)


def _with_new_role_name(word: str) -> str:
    """Turn role=Master into role=Promoted, and role=Slave into role=Unpromoted."""
    return OLD_ROLE_OPTION.sub(lambda role: ROLES[role.group().lower()], word)


def _with_new_roles(words: Sequence[str]) -> list[str]:
    """Rename the roles in `[ROLE] RESOURCE with [ROLE] RESOURCE`. A resource may be called master, too."""
    result = []
    for position, word in enumerate(words):
        starts_a_side = position == 0 or words[position - 1] == "with"
        next_word = words[position + 1] if position + 1 < len(words) else ""
        is_role = starts_a_side and RESOURCE_NAME.fullmatch(next_word)
        result.append(ROLES.get(word.lower(), word) if is_role else word)
    return result


def _with_score(words: Sequence[str], *, is_new: bool) -> list[str]:
    """Put a constraint's score before its options: as score=N for pcs 0.12, and as a bare number for 0.11."""
    scores, others = [], []
    for word in words:
        value = word.removeprefix("score=")
        if SCORE.fullmatch(value):
            scores.append(f"score={value}" if is_new else value)
        else:
            others.append(word)
    positional, options = _split_at_first_option(others)
    return [*positional, *scores, *options]


def _rule(words: Sequence[str], *, is_new: bool) -> list[str]:
    """A rule's options, and its expression: as one argument for pcs 0.12, and word by word for 0.11."""
    options = list(itertools.takewhile(RULE_OPTION.fullmatch, words))
    expression = words[len(options) :]
    if is_new:
        expression = [" ".join(expression)]
    elif len(expression) == 1:
        expression = [token.strip('"') for token in RULE_TOKEN.findall(expression[0])]
    return [*options, *expression]


def _level_devices(words: Sequence[str], *, is_new: bool) -> list[str]:
    """The devices of a fencing level as separate arguments. pcs 0.11 cannot set the level's id."""
    names = []
    for word in words:
        names += word.split(",")
    if is_new:
        return names
    return [name for name in names if not name.startswith("id=")]


def _with_meta_keyword(words: Sequence[str]) -> list[str]:
    """Put `meta` before the options of `resource clone`, if it is missing."""
    positional, options = _split_at_first_option(words)
    if "meta" in words or not options:
        return list(words)
    return [*positional, "meta", *options]


def _without_group_keywords(words: Sequence[str]) -> tuple[list[str], dict[str, str]]:
    """Turn `group NAME`, `before NAME` and `after NAME` of --future into options that all versions know."""
    remaining = list(words)
    options = {}
    for keyword in ("group", "before", "after"):
        if keyword in remaining[:-1]:
            position = remaining.index(keyword)
            options[f"--{keyword}"] = remaining[position + 1]
            del remaining[position : position + 2]
    return remaining, options


def _without_meta_of_clone(words: Sequence[str]) -> list[str]:
    """Spell `clone meta OPTIONS` of --future as `clone OPTIONS`, which every version gives to the clone."""
    primitive, clone = _split_at_clone(words)
    return primitive + [word for word in clone if word != "meta"]


def _split_at_clone(words: Sequence[str]) -> tuple[list[str], list[str]]:
    """The words before `clone` or `promotable`, and the rest."""
    primitive = list(itertools.takewhile(lambda word: word not in CLONE_KEYWORDS, words))
    return primitive, list(words[len(primitive) :])


def _split_at_first_option(words: Sequence[str]) -> tuple[list[str], list[str]]:
    """The words before the first NAME=VALUE, and the rest."""
    positional = list(itertools.takewhile(lambda word: "=" not in word, words))
    return positional, list(words[len(positional) :])
