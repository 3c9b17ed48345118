"""A teacher's exercise, by default for two nodes, whose fault is given as a shell command."""

import yaml

EXERCISE = "extra/blocked"
BLOCK = "nft 'table inet guard { chain in { type filter hook input priority 0; tcp dport 8000 drop; }; }'"
IS_BLOCKED = "nft list ruleset | grep 'dport 8000 drop'"
UNBLOCK = "nft delete table inet guard"


def text(words):
    return {"en": words, "ko": "연습입니다."}


def write_course(
    directory, *, exercise=EXERCISE, start="nodes", fault=BLOCK, has_fault=IS_BLOCKED, repair=UNBLOCK,
    nodes=("node1", "node2"), needs=(), loses_writes=False, **step_keys,
):  # fmt: skip
    """step_keys: more keys of the step that prepares the fault. Its check has the id `open`."""
    check = {"id": "open", "type": "command", "task": 1, "on": "node1", "run": f"! {{ {has_fault}; }}"}
    check |= {
        "found": text("the fault is still there"),
        "point": text("The fault is gone"),
        "look": "labctl status",
    }
    miss = {
        "why": text("Nothing."),
        "steps": [{"on": nodes[-1], "run": "true"}],
        "fails": "open",
        "says": "still",
    }
    content = {
        "id": exercise,
        "title": text("A fault"),
        "aim": text("node1 has a fault."),
        "tasks": [text("Repair node1.")],
        "hints": [text("Look at node1.")],
        "nodes": list(nodes),
        "start": start,
        "needs": list(needs),
        "prepare": [{"on": "node1", "run": fault, **step_keys}],
        "solution": [{"on": "node1", "run": repair, "why": text("That was the fault.")}],
        "checks": [check],
        "at_start": ["open"],
        "near_miss": [miss],
        "slide": "none",
        "links": ["https://clusterlabs.org/"],
        **({"loses_writes": True} if loses_writes else {}),
    }
    file = directory / f"{exercise}.yaml"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(yaml.safe_dump(content, allow_unicode=True))
    return directory
