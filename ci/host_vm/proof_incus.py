"""The steps of the proof that run a class on Incus with its default instances, virtual machines."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import requests
from incus_base import DISK, METADATA
from lab_and_host_state import ROOT, labctl, show
from proof_kvm import NESTED_SECONDS
from root_filesystem import INCUS_BASE

from labctl.base.run import run

CLASS_FILE = f"{ROOT}/ci/host_vm/incus-class/class.yaml"
BASE = "debian-13"  # the class file names it


def step_incus_host() -> str:
    """Incus is set up as docs/how-to/class-incus.md shows for one host, and can run virtual machines."""
    run(["systemctl", "start", "incus"], timeout=NESTED_SECONDS)
    _incus("admin", "init", "--auto", "--storage-backend", "lvm", "--storage-create-loop", "100")
    _incus("image", "import", f"{INCUS_BASE}/{METADATA}", f"{INCUS_BASE}/{DISK}", "--alias", BASE)
    settings = ("LABCTL_ACCEPTANCE=skip", "LABCTL_TIMEOUT_FACTOR=20")
    _incus("profile", "set", "default", *(f"environment.{setting}" for setting in settings))
    server = json.loads(_incus("query", "/1.0"))["environment"]
    show("qemu" in server["driver"], f"Incus has only the driver {server['driver']}")
    return f"Incus {server['server_version']} with {server['driver']}, on LVM"


def step_class_up() -> str:
    """`class up` builds the class's image in a virtual machine, and starts the student's from it."""
    _class("up", CLASS_FILE)
    [instance] = _instances()
    show(instance["type"] == "virtual-machine", f"the instance is a {instance['type']}")
    [student] = _class("status")["students"]
    show(student["state"] == "running", f"the student's lab is {student['state']}")
    size = _incus("exec", instance["name"], "--", "findmnt", "--noheadings", "--output=SIZE", "/").strip()
    return f"one virtual machine, with a root file system of {size}"


def step_class_page() -> str:
    """The student's link leads to the page, and through the gateway to the lab in the instance."""
    [student] = _class("links")["students"]
    link = urlsplit(student["url"])
    with requests.Session() as session:
        session.headers["Authorization"] = f"Bearer {link.fragment.removeprefix('token=')}"

        def get(path: str) -> requests.Response:
            answer = session.get(f"{link.scheme}://{link.netloc}{link.path}{path}", timeout=NESTED_SECONDS)
            show(answer.ok, f"{path}: {answer.status_code} {answer.text}")
            return answer

        show("<html" in get("").text, "the link does not lead to a page")
        [lab] = get("api/session").json()["labs"]
        snapshots = [snapshot["name"] for snapshot in get(f"api/labs/{lab}/snapshots").json()["snapshots"]]
    show(snapshots == ["fresh"], f"the page lists the snapshots {snapshots}")
    return f"the page of the lab {lab} lists its snapshot"


def step_class_down() -> str:
    """`class down` removes the instance and the class's image."""
    _class("down")
    images = json.loads(_incus("query", "/1.0/images"))
    show(not _instances() and len(images) == 1, f"left: {_instances()}, {images}")
    return "no instance is left, and no image but the base"


def _class(*words: str) -> Any:
    done = labctl("class", *words, "--json", timeout=4 * NESTED_SECONDS, check=False)
    show(done.ok, done.stdout + done.stderr)  # a student's error is only in the JSON
    return json.loads(done.stdout)


def _incus(*words: str | Path) -> str:
    return run(["incus", *words], timeout=NESTED_SECONDS).stdout


def _instances() -> Any:
    return json.loads(_incus("query", "/1.0/instances?recursion=1"))
