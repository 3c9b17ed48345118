"""Tests whether podman can start a container: for `doctor`, and for `up` after a node failed to start.

The container is configured like a node but runs the host's programs, so it needs no image. The test shows
whether podman, its runtime, conmon and netavark are compatible, and which of them is at fault.
"""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from labctl.base.errors import ActionFailed, HostLacks, LabError, summary
from labctl.base.paths import LabPaths
from labctl.base.run import run
from labctl.base.text import Text
from labctl.bubble import start as bubble
from labctl.host import doctor, packages
from labctl.host.containers_conf import parse_version, programs
from labctl.host.limits import container_limits
from labctl.host.needs import HostFinding
from labctl.labfile.load import load_lab
from labctl.labfile.model import LabSpec
from labctl.nodes.engine import container
from labctl.nodes.engine.podman_api import Api, reason_of

ID = "container"
START_FAILED = "host.container_start_failed"
NAME = "labctl_trial"  # cannot be a node's name, because host names have no underscore
PROGRAM = "/usr/bin/true"
SECONDS = 20.0
ANY_ERROR = range(400, 600)
# On current distributions, these top-level directories are symlinks into /usr (file-hierarchy(7)).
TOP_DIRECTORIES = ("bin", "sbin", "lib", "lib32", "lib64", "libx32")


@dataclass(frozen=True)
class Program:
    """A program that takes part in a container's start, as podman names it in its /info."""

    name: str
    version: str
    path: str

    def __str__(self) -> str:
        return " ".join(filter(None, (self.name, self.version, f"({self.path})" if self.path else "")))


@dataclass(frozen=True)
class ContainerTrialResult:
    """The outcome of starting a test container.

    parts: the programs involved, by role.  said: the error output; "" on success.
    at_fault: the key in `parts` of the program that failed; "" on success or if that is unknown.
    """

    parts: Mapping[str, Program]
    at_fault: str = ""
    said: str = ""

    def error(self) -> HostLacks:
        """Return the error for a test container that did not start.

        `said` is the error output. `at_fault` is the key in `parts` of the program that failed, or "" if
        unknown.
        """
        if not self.at_fault:
            return HostLacks(self.said, fix=Text("run podman info for details"), code=START_FAILED)
        return HostLacks(
            Text(
                "{program} is not compatible with {podman}.",
                program=self.parts[self.at_fault],
                podman=self.parts["podman"],
            ),
            details=self.said,
            fix=packages.install_hint(self._packages_at_fault(), packages.manager()),
            code=START_FAILED,
        )

    def finding(self) -> HostFinding:
        """Return the result as a finding of `doctor`, with the packages to install if the trial failed."""
        if not self.said:  # there is no error output, so the container ran
            ran = ", ".join(map(str, self.parts.values()))
            return HostFinding.of(
                ID, True, Text("a test container started successfully with {parts}", parts=ran)
            )
        error, package_manager = self.error(), packages.manager()
        to_install = packages.packages_for(self._packages_at_fault(), package_manager)
        repair = None
        if package_manager and to_install:
            repair = packages.install_command(package_manager, to_install)
        return failed_finding(error.message, error.fix, fix=repair, packages=to_install)

    def _packages_at_fault(self) -> list[packages.Need]:
        name = self.parts[self.at_fault].name if self.at_fault else ""
        return [need for need in packages.table() if name in need.programs]


def failed_finding(reason: str, mend: str, **more: Any) -> HostFinding:
    """Return the finding that no test container starts. more: further arguments of HostFinding.of()."""
    return HostFinding.of(
        ID, False, Text("Cannot start a test container: {reason}", reason=reason), mend, **more
    )


def try_container(paths: LabPaths, lab: LabSpec) -> ContainerTrialResult:
    """Run a test container in a running bubble, modelled on the lab's first node. Raises LabError."""
    node = container.of_node(paths.lab, lab, lab.nodes[0], image="", limits=container_limits())
    return _run_trial(paths, node)


def finding(paths: LabPaths, lab: LabSpec) -> HostFinding:
    """The result of try_container(), for `doctor`."""
    try:
        return try_container(paths, lab).finding()
    except LabError as error:
        return failed_finding(summary(error), error.fix)


def why_refused(paths: LabPaths) -> HostLacks | None:
    """Diagnose a node that did not start: run a test container, and return an error that names the cause.

    Returns None if none of the host's programs is found to be at fault, so the cause may be the node itself.
    """
    # The test container is modelled on a node of the default lab. Any one of the real lab's networks is
    # enough to test netavark.
    lab = load_lab("trial")
    node = container.of_node(paths.lab, lab, lab.nodes[0], image="", limits=container_limits())
    networks = sorted(path.stem for path in paths.networks.glob("lab-*.json"))
    on_one_network = {**node, "networks": {name: {} for name in networks[:1]}}
    try:
        trial = _run_trial(paths, on_one_network)
    except HostLacks as error:  # this already names a fault of the host
        return error
    except LabError:
        return None
    if not trial.at_fault:
        return None
    state_directory = paths.root.parent.parent
    # An unsuitable file system also makes these programs fail, so it is reported first.
    return doctor.unusable_state(state_directory) or trial.error()


def _run_trial(paths: LabPaths, node: Mapping[str, Any]) -> ContainerTrialResult:
    """Run a container like this node in the lab's podman. If that fails, find the program at fault.

    node: podman's specification of the node's container. The test runs the host's /usr/bin/true, not an
    image.
    """
    api = Api(paths.lab, paths.socket)
    rootfs = paths.conf / "trial"
    try:
        involved_programs = _programs_involved(api, _netavark())
        container_spec = _with_host_programs(node, rootfs)
        with _finished_container(api, container_spec) as (error, _):
            if not error:
                return ContainerTrialResult(involved_programs)
        # Try again on the host's network, which does not involve netavark.
        on_host_network = {key: value for key, value in container_spec.items() if key != "networks"}
        on_host_network["netns"] = {"nsmode": "host"}
        with _finished_container(api, on_host_network) as (host_network_error, container_id):
            if not host_network_error:
                return ContainerTrialResult(involved_programs, "netavark", error)
            if not container_id:  # it was not even created, so the program at fault is unknown
                return ContainerTrialResult(involved_programs, "", error)
            runtime_error = _run_with_runtime(paths, involved_programs["runtime"], container_id)
        if runtime_error:
            return ContainerTrialResult(involved_programs, "runtime", runtime_error)
        # The runtime works when it is called directly, which leaves conmon as the cause.
        return ContainerTrialResult(involved_programs, "conmon", error)
    finally:
        api.close()
        # This deletes only links and empty directories: the host's directories are mounted there only in the
        # container's namespace.
        shutil.rmtree(rootfs, ignore_errors=True)


def _netavark() -> Program:
    """netavark's version and path, for podman versions whose /info omits them."""
    chosen = programs()
    number = chosen.netavark_version()
    return Program("netavark", ".".join(map(str, number or ())), str(chosen.netavark or ""))


def _run_with_runtime(paths: LabPaths, runtime: Program, container_id: str) -> str:
    """Run the container's bundle directly with the runtime. Returns the error output; "" on success.

    It bypasses podman and conmon, but runs in the same namespaces as the lab's podman (the bubble).
    """
    running_bubble = bubble.find(paths)
    if running_bubble is None:
        raise ActionFailed(Text("The lab's podman service has exited."), code="podman.unreachable")
    bundle = paths.storage / "overlay-containers" / container_id / "userdata"
    argv = [
        runtime.path,
        "--root",
        "/run/labctl-trial",
        "run",
        "--bundle",
        str(bundle),
        NAME,
    ]
    result = run(
        [*running_bubble.enter("--mount", "--net", "--pid", "--cgroup"), *argv],
        timeout=SECONDS,
        check=False,
    )
    return "" if result.ok else (result.stderr or result.stdout).strip()


# -- one container --------------------------------------------------------------------------


def _create_root(folder: Path) -> list[dict[str, Any]]:
    """Create a root file system with the host's programs, and return the bind mounts that it needs.

    Directories such as /bin and /lib are recreated if they are symlinks on the host, and otherwise mounted.
    """
    folder.mkdir(parents=True, exist_ok=True)
    mounted = ["/usr"]
    for top in (Path("/", name) for name in TOP_DIRECTORIES):
        link = folder / top.name
        if top.is_symlink():
            if not link.is_symlink():
                link.symlink_to(top.readlink())
        elif top.is_dir():
            mounted.append(str(top))
    return [
        {"type": "bind", "source": path, "destination": path, "options": ["ro", "rbind"]} for path in mounted
    ]


def _with_host_programs(node: Mapping[str, Any], root: Path) -> dict[str, Any]:
    """Change a node's container specification (labctl.nodes.engine.container) to run the host's programs."""
    # Its root file system has no /etc/passwd, in which podman could look up a user.
    omitted = ("image", "labels", "hostname", "user", "entrypoint")
    document = {key: value for key, value in node.items() if key not in omitted}
    mounts = [*node["mounts"], *_create_root(root)]
    return {**document, "name": NAME, "rootfs": str(root), "mounts": mounts, "command": [PROGRAM]}


@contextlib.contextmanager
def _finished_container(api: Api, document: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Run a container to its end, and remove it after the block.

    Yields the error, "" for none, and the container's id, "" if it could not be created.
    """
    path = f"/containers/{document['name']}"
    _remove(api, path)
    try:
        yield _run(api, path, document)
    finally:
        _remove(api, path)


def _run(api: Api, path: str, document: Mapping[str, Any]) -> tuple[str, str]:
    """Create and start a container, and wait for its exit. path: its URL path in podman's API.

    Returns the error ("" on success) and the container's id ("" if it could not be created).
    """
    created = api.call("POST", "/containers/create", document=document, timeout=SECONDS, accept=ANY_ERROR)
    if created.status_code >= 400:
        return reason_of(created), ""
    container_id = str(created.json()["Id"])
    started = api.call("POST", f"{path}/start", timeout=SECONDS, accept=ANY_ERROR)
    if started.status_code >= 400:
        return reason_of(started), container_id
    until_exit = {"condition": ["stopped", "exited"], "interval": "20ms"}
    code = api.call("POST", f"{path}/wait", params=until_exit, timeout=SECONDS).json()
    if code != 0:
        return Text("{program} exited with code {code}", program=PROGRAM, code=code), container_id
    return "", container_id


def _remove(api: Api, path: str) -> None:
    params = {"force": "true", "timeout": 0, "volumes": "true"}
    api.call("DELETE", path, params=params, timeout=SECONDS, accept=(404,))


def _programs_involved(api: Api, netavark: Program) -> dict[str, Program]:
    """Return the programs that start a container: podman, runtime, conmon and netavark.

    netavark: used if podman's /info does not describe it.
    """
    info = api.call("GET", "/info", timeout=SECONDS).json()
    host = info["host"]
    runtime, conmon = host["ociRuntime"], host["conmon"]
    if not (runtime and conmon):  # `--version` of one of them has failed
        raise HostLacks(
            Text("podman cannot run its container runtime or conmon."),
            fix=Text("run podman info for details"),
            code=START_FAILED,
        )
    network = host.get("networkBackendInfo") or {}
    if network.get("path"):
        netavark = Program("netavark", _version_number(network["version"]), network["path"])
    return {
        "podman": Program("podman", str(info["version"]["Version"]), ""),
        "runtime": Program(runtime["name"], _version_number(runtime["version"]), runtime["path"]),
        "conmon": Program("conmon", _version_number(conmon["version"]), conmon["path"]),
        "netavark": netavark,
    }


def _version_number(text: str) -> str:
    """Extract the version number from the output of `--version`."""
    return ".".join(map(str, parse_version(text) or ()))
