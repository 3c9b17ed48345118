#!/usr/bin/env python3
"""The steps of action.yml: `action.py prepare`, then `action.py up`. INPUTS has the inputs as JSON.

It runs before labctl is installed, on the runner's Python, so it uses the standard library only.
"""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

LAUNCHER = Path(__file__).resolve().parents[2] / "lab"
# Relative to the workspace: the cache finds an entry only under the same path, and runners differ in theirs.
ARCHIVE = Path(".labctl-node.tar.zst")
COMMAND_SECONDS = 3 * 3600
USAGE = 2


def prepare(options: list[str]) -> None:
    """Install labctl, put it on PATH, and compute the cache key."""
    tags = lab("image", "ls")["tags"]
    link = Path(os.environ["RUNNER_TEMP"], "labctl", "bin", "labctl")
    link.parent.mkdir(parents=True, exist_ok=True)
    link.unlink(missing_ok=True)  # of another use of the action in this job
    ARCHIVE.unlink(missing_ok=True)  # only the cache may provide an image, not a file of the repository
    link.symlink_to(LAUNCHER)
    append("GITHUB_PATH", str(link.parent))
    # Any option may select the family, so jobs with different options do not share an entry.
    digest = hashlib.sha256(json.dumps([tags, options], sort_keys=True).encode()).hexdigest()
    append("GITHUB_OUTPUT", f"key=labctl-{digest[:32]}", f"archive={ARCHIVE}")


def up(options: list[str], *, cache: bool) -> None:
    """Load the cached image, start the lab, and save its image if that is another one."""
    loaded = optional("image", "load", str(ARCHIVE)) if ARCHIVE.exists() else {}
    name = lab("up", *options)["lab"]
    family = next(entry["family"] for entry in lab("ls")["labs"] if entry["lab"] == name)
    hit = loaded.get("family") == family
    saved = optional("image", "save", str(ARCHIVE), "--family", family) if cache and not hit else {}
    append(
        "GITHUB_OUTPUT", f"family={family}", f"cache-hit={json.dumps(hit)}", f"saved={saved.get('id', '')}"
    )


def origin() -> str:
    """The URL of the repository that the runner has downloaded this action from; empty for a local action.

    The runner unpacks it into _actions/OWNER/NAME/REF, next to its temporary directory. The context
    github.action_repository names the outer action if another one uses this (actions/runner#2473).
    """
    downloads = Path(os.environ["RUNNER_TEMP"]).resolve().with_name("_actions")
    server = os.environ.get("GITHUB_SERVER_URL")
    if not server or not LAUNCHER.is_relative_to(downloads):
        return ""
    owner, name, *_ = LAUNCHER.relative_to(downloads).parts
    return f"{server}/{owner}/{name}"


def lab(*arguments: str) -> Any:
    """The JSON result of a command; its progress and errors go to the job's log."""
    return json.loads(subprocess.check_output([LAUNCHER, *arguments, "--json"], timeout=COMMAND_SECONDS))


def optional(*arguments: str) -> Any:
    """The same, or {} after a warning: a problem with the cache must not fail the job."""
    try:
        return lab(*arguments)
    except subprocess.CalledProcessError:
        print(f"::warning::labctl {' '.join(arguments[:2])} failed; continuing without the cache", flush=True)
        return {}


def append(variable: str, *lines: str) -> None:
    with Path(os.environ[variable]).open("a", encoding="utf-8") as file:
        file.writelines(f"{line}\n" for line in lines)


def main(step: str) -> int:
    inputs = json.loads(os.environ["INPUTS"])
    options = [f"--{name}={inputs[name]}" for name in ("family", "nodes", "file") if inputs.get(name)]
    try:
        options += shlex.split(inputs.get("args") or "")
    except ValueError as error:
        print(f"::error::Input args: {error}")
        return USAGE
    cache = inputs["cache"].lower()
    if cache not in ("true", "false"):
        print("::error::Input cache must be true or false")
        return USAGE
    os.environ["LABCTL_ORIGIN"] = origin()  # for labctl/image/origin.py
    try:
        if step == "prepare":
            prepare(options)
        else:
            up(options, cache=cache == "true")
    except subprocess.CalledProcessError as error:
        print(error.stdout.decode(errors="replace"), end="")
        return error.returncode
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
