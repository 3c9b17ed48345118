"""Runs the steps of action.yml the way a GitHub runner does."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import yaml

from labctl.base.run import run
from tests.rig.driver import ROOT

ACTION = yaml.safe_load((ROOT / "action.yml").read_text())
STEPS = {step["id"]: step["run"] for step in ACTION["runs"]["steps"] if "run" in step}


class Job:
    """What a runner gives to the steps of one job."""

    def __init__(self, directory, inputs, prefix=(), lab="t-action", **env):
        directory.mkdir()
        self.directory, self.prefix = directory, prefix
        defaults = {name: declared.get("default", "") for name, declared in ACTION["inputs"].items()}
        self.env = {
            "INPUTS": json.dumps(defaults | inputs),
            "GITHUB_ACTION_PATH": str(ROOT),
            "GITHUB_OUTPUT": f"{directory}/output",
            "GITHUB_PATH": f"{directory}/path",
            "RUNNER_TEMP": str(directory),
            "LABCTL_VENV": sys.prefix,
            "LABCTL_LAB": lab,
            **env,
        }

    def run(self, *argv, check=True):
        return run([*self.prefix, *argv], timeout=1800, env=self.env, cwd=self.directory, check=check)

    def step(self, name):
        """The outputs so far."""
        self.run("bash", "-ec", STEPS[name])
        return dict(line.split("=", 1) for line in (self.directory / "output").read_text().splitlines())

    def labctl(self, *words, check=True):
        return self.run(Path((self.directory / "path").read_text().strip(), "labctl"), *words, check=check)
