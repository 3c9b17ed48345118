#!/usr/bin/env python3
"""Test labctl on a host like a user's, in an emulated virtual machine (docs/development/host-vm.md).

    ci/host_vm/vm.py                 build what is missing, boot, run the whole proof, end the machine
    ci/host_vm/vm.py make|boot|reboot|sync|pause|resume|stop
    ci/host_vm/vm.py night           in the machine that runs: an exercise over a suspend and a reboot
    ci/host_vm/vm.py ssh [WORD …]    in the machine that runs

Needs root, qemu-utils and the means of `labctl build`.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))

from host_machine import CLONE, FAMILIES, HostMachine, LabError
from root_filesystem import KERNELS

PROOF_SECONDS = 6 * 3600.0


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("what", nargs="?", default="all",
                        choices=("all", "make", "boot", "reboot", "sync", "pause", "resume", "stop",
                                 "ssh", "proof", "night"))  # fmt: skip
    parser.add_argument("words", nargs=argparse.REMAINDER)
    parser.add_argument("--folder", type=Path, help="where to keep the machine (all: a temporary folder)")
    parser.add_argument("--rebuild", action="store_true", help="build the disks again")
    parser.add_argument("--family", action="append", choices=FAMILIES, help="build only this node image")
    parser.add_argument("--selinux", action="store_true", help="boot with SELinux in place of AppArmor")
    parser.add_argument(
        "--kernel", choices=KERNELS, default=HostMachine.kernel, help="boot this release's kernel"
    )
    parser.add_argument(
        "--cpus", type=int, default=HostMachine.processors, help="boot with this number of CPUs"
    )
    parser.add_argument("--slowdown", type=int, default=1, help="boot with a clock this many times slower")
    parser.add_argument("--incus", action="store_true", help="also build the base image of Incus's instances")
    parser.add_argument("--timeout", type=float, default=600.0, help="seconds for ssh")
    arguments = parser.parse_args()
    hardware = (arguments.kernel, arguments.cpus, arguments.slowdown)
    try:
        if arguments.folder is None and arguments.what == "all":
            with tempfile.TemporaryDirectory(prefix="labctl-lio-") as passing:
                return _whole(HostMachine(Path(passing), _say, *hardware), arguments)
        folder = (arguments.folder or Path(tempfile.gettempdir()) / "labctl-lio").resolve()
        return _one(HostMachine(folder, _say, *hardware), arguments)
    except LabError as error:
        _say(f"error: {error}")
        return error.exit_code


def _one(machine: HostMachine, arguments: argparse.Namespace) -> int:
    match arguments.what:
        case "all":
            return _whole(machine, arguments)
        case "make":
            machine.make(arguments.family or FAMILIES, rebuild=arguments.rebuild, incus=arguments.incus)
        case "boot":
            machine.boot(selinux=arguments.selinux)
        case "reboot":
            machine.reboot(selinux=arguments.selinux)
        case "night":
            return _night(machine)
        case "sync":
            machine.sync()
        case "pause" | "resume":
            machine.set_paused(paused=arguments.what == "pause")
        case "stop":
            machine.stop()
        case "ssh":
            result = machine.ssh(arguments.words or ["uptime"], timeout=arguments.timeout, check=False)
            sys.stdout.write(result.stdout)
            sys.stderr.write(result.stderr)
            return result.rc
        case "proof":
            return _proof(machine, arguments.words)
    return 0


def _whole(machine: HostMachine, arguments: argparse.Namespace) -> int:
    try:
        machine.make(arguments.family or FAMILIES, rebuild=arguments.rebuild, incus=arguments.incus)
        if arguments.words:
            machine.boot(selinux=arguments.selinux)
            return _proof(machine, arguments.words)
        machine.boot()
        codes = [_night(machine)]
        machine.stop()
        for selinux in (False, True):
            machine.boot(selinux=selinux)
            codes.append(_proof(machine, []))
            machine.stop()
        return max(codes)
    finally:
        machine.stop()


def _night(machine: HostMachine) -> int:
    if code := _proof(machine, ["first_day", "suspend"]):
        return code
    machine.reboot()
    return _proof(machine, ["next_morning"])


def _proof(machine: HostMachine, words: list[str]) -> int:
    return machine.stream(
        [f"{CLONE}/.venv/bin/python", f"{CLONE}/ci/host_vm/proof.py", *words], timeout=PROOF_SECONDS
    ).rc


def _say(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main())
