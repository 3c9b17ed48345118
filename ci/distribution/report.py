#!/usr/bin/env python3
"""The step of report/action.yml: collects the labs' state for the job's log, its summary and an artifact.

It runs on the runner's Python, so it needs only the standard library. The syntax and the limits are those of
GitHub's "Workflow commands for GitHub Actions".
"""

from __future__ import annotations

import html
import json
import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

CLONE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(CLONE))

from labctl.base.password_mask import PasswordMask  # noqa: E402

# The installation that has started the labs, if the main action has put one on PATH.
LABCTL = shutil.which("labctl") or str(CLONE / "lab")
COMMAND_SECONDS = 600
SHOWN_LINES = 200
SECTION_CHARACTERS = 20_000
SUMMARY_BYTES = 1024 * 1024  # GitHub drops a larger summary
COMMANDS = ("status", "why", "validate")
# The other keys of `doctor --report` hold logs and results of all jobs' labs, builds and acceptance tests.
HOST_KEYS = ("format", "version", "commit", "host", "variables")
LAB_FINDINGS = ("lab-", "lio")  # the prefixes of the findings that may name any lab


@dataclass(frozen=True)
class Output:
    """The result of a command. stdout is as it was written; text has the errors, and no passwords."""

    code: int
    stdout: bytes
    text: str


def labctl(*arguments: str) -> Output:
    """Never raises for a failed command: the other parts of the report are still wanted."""
    environment = {**os.environ, "NO_COLOR": "1"}
    try:
        done = subprocess.run(
            [LABCTL, *arguments], capture_output=True, env=environment, timeout=COMMAND_SECONDS, check=False
        )
    except subprocess.TimeoutExpired as error:
        return Output(1, b"", str(error))
    errors = done.stderr if done.returncode else b""
    text = (done.stdout + errors).decode(errors="replace").rstrip()
    return Output(done.returncode, done.stdout, PasswordMask().in_file(text))


def save_evidence(lab: str, directory: Path) -> None:
    """Save the lab's logs and cluster files in a subdirectory, and print the end of each node's journal."""
    result = labctl("logs", f"--lab={lab}", f"--save={directory}", "--json")
    if result.code:
        store(directory / "error.log", result.text)
        return
    saved = Path(json.loads(result.stdout)["directory"])
    for file in sorted([*saved.glob("*/var/log/journal.log"), *saved.glob("*/console.txt")]):
        lines = file.read_text(errors="replace").splitlines()
        print_group(f"{lab}: end of {file.relative_to(saved)}", "\n".join(lines[-SHOWN_LINES:]))


def report_lab(lab: str, directory: Path) -> list[str]:
    """Store and print one lab's state. Returns its sections of the summary."""
    save_evidence(lab, directory)  # first, because the other commands add lines to the logs
    sections = []
    for command in COMMANDS:
        result = labctl(command, f"--lab={lab}")
        title = f"{lab}: labctl {command}" + (f" (exit code {result.code})" if result.code else "")
        store(directory / f"{command}.txt", result.text)
        print_group(title, result.text)
        sections.append(summary_section(title, result.text))
    return sections


def report_host(file: Path, only_lab: str | None) -> str:
    """Write the file of `doctor --report`, and return its findings as text. only_lab: omit all other labs."""
    if not only_lab:
        return labctl("doctor", f"--report={file}").text
    with tempfile.TemporaryDirectory() as private:  # outside the artifact, which is uploaded in any case
        unfiltered = Path(private, file.name)
        result = labctl("doctor", f"--report={unfiltered}")
        if not unfiltered.exists():
            return result.text
        report = json.loads(unfiltered.read_bytes())
    findings = [
        finding
        for finding in report["findings"]
        if not finding["id"].startswith(LAB_FINDINGS) or finding["message"].startswith(f"{only_lab}: ")
    ]
    labs = {name: lab for name, lab in report["labs"].items() if name == only_lab}
    kept = {key: report[key] for key in HOST_KEYS} | {"findings": findings, "labs": labs}
    store(file, json.dumps(kept, indent=1, ensure_ascii=False))
    return "\n".join("{status:8} {id:16} {message}".format_map(finding) for finding in findings)


def links_in(directory: str, names: list[str]) -> list[str]:
    """The upload would follow them."""
    return [name for name in names if Path(directory, name).is_symlink()]


def store(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"{text}\n", encoding="utf-8", errors="replace")


def print_group(title: str, text: str) -> None:
    """A collapsed group in the job's log. The runner must not take a node's lines for its commands."""
    token = secrets.token_hex(16)
    print(f"::group::{title}\n::stop-commands::{token}\n{text}\n::{token}::\n::endgroup::", flush=True)


def summary_section(title: str, text: str) -> str:
    if len(text) > SECTION_CHARACTERS:
        text = f"{text[:SECTION_CHARACTERS]}\n… (the artifact has the rest)"
    return f"### {html.escape(title)}\n\n<pre>{html.escape(text)}</pre>\n\n"


def write_summary(artifact: str, sections: list[str]) -> None:
    summary = f"## labctl\n\nThe artifact `{artifact}` has the complete output and the logs.\n\n"
    for section in sections:
        if len((summary + section).encode()) > SUMMARY_BYTES:
            break
        summary += section
    store(Path(os.environ["GITHUB_STEP_SUMMARY"]), summary)


def main() -> None:
    # An artifact's name must be unique in a run, whose jobs may be a matrix.
    artifact = f"labctl-{os.environ['GITHUB_JOB']}-{secrets.token_hex(4)}"
    directory = Path(os.environ["RUNNER_TEMP"], artifact)
    directory.mkdir()
    with Path(os.environ["GITHUB_OUTPUT"]).open("a", encoding="utf-8") as outputs:
        outputs.write(f"name={artifact}\ndirectory={directory}\n")

    listing = labctl("ls", "--json")
    labs = [] if listing.code else [entry["lab"] for entry in json.loads(listing.stdout)["labs"]]
    if wanted := os.environ.get("INPUT_LAB"):
        labs = [lab for lab in labs if lab == wanted]
    sections = []
    for lab in labs:
        sections += report_lab(lab, directory / "labs" / lab)

    # Failed drills and tests have saved the state of their labs, which may be gone by now.
    earlier = Path(os.environ.get("INPUT_EVIDENCE") or "labctl-evidence")
    if earlier.is_dir():
        shutil.copytree(earlier, directory / "evidence", ignore=links_in)

    host = report_host(directory / "doctor.json", wanted)
    store(directory / "doctor.txt", host)
    print_group("labctl doctor", host)
    if not labs and not earlier.is_dir():
        print("::warning::labctl found no lab to report on. Either up failed, or the lab was removed.")
        sections.append(summary_section("No lab was found: labctl doctor", host))
    write_summary(artifact, sections)


if __name__ == "__main__":
    main()
