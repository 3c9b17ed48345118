"""Nodes as systemd containers, through the bubble's podman API (podman-py).

A node is a privileged container that sees the bubble's own /dev and a read-only
/proc/sys (docs/adr/0003-privileged-with-private-dev.md).
"""

from __future__ import annotations

import contextlib
import functools
import io
import json
import os
import re
import shlex
import threading
from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from labctl.base import internal_failures
from labctl.base.context import Cancellation, current
from labctl.base.deadline import Deadline, scaled
from labctl.base.errors import ActionFailed, HostLacks, LabError, TimedOut
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.base.threads import finishes_within
from labctl.guest import scripts
from labctl.host import shared_paths
from labctl.host.limits import out_of_reach
from labctl.nodes.engine import container, container_command, node_disk
from labctl.nodes.engine.archive import first_file, incomplete_read, pack
from labctl.nodes.engine.base import RELEASE_PCSD, Appliance, File, ObservedMachine, State
from labctl.nodes.engine.container import LABEL_APPLIANCE, LABEL_LAB, LABEL_SPEC
from labctl.nodes.engine.container_storage import StoredContainer, stored_containers
from labctl.nodes.engine.guest_files import cluster_timeout_files, peer_files, timeout_files
from labctl.nodes.engine.handle import EngineNode
from labctl.nodes.engine.node_disk import INSIDE, DiskSettings, NodeDisk
from labctl.nodes.engine.podman_api import Api, reason_of
from labctl.nodes.engine.running_container import RunningContainer, await_exit

if TYPE_CHECKING:
    from labctl.labfile.model import LabSpec, NodeSpec

MODULE_OF_PID1 = "labctl.bubble.init"
IN_BUBBLE = ("/proc/", f"{node_disk.MOUNTS}/")  # bind mounts that do not come from the host
PEER_SECONDS = 4  # per node of a large lab: the longest that Pacemaker waits for the others at boot
# The suffix of a container's name until it has its files. It is invalid in a host name.
INCOMPLETE_SUFFIX = "_making"
STATES = {"running": State.ON, "paused": State.FROZEN, "stopping": State.ON}
INITIALIZED = "initialized"  # after podman-init(1): it has its network, but runs nothing yet
# HTTP statuses of libpod's API. It answers NOT_MODIFIED if the container already has the requested state.
OK, NOT_MODIFIED, NOT_FOUND, SERVER_ERROR = 200, 304, 404, 500
FILE_SECONDS = 60.0
NOT_A_FILE = 66
READ_FILE = f'[ -f "$1" ] || exit {NOT_A_FILE}; exec cat -- "$1"'
EXIT_SECONDS = 20.0
UNPAUSE_SECONDS = 2.0


class PodmanEngine:
    """One lab's containers. Safe to use from several threads: each has its own connection."""

    def __init__(
        self,
        lab: str,
        socket: Path,
        *,
        limits: Mapping[str, tuple[int, int]] | None = None,
        blame: Callable[[], LabError | None] = lambda: None,
        timeout_factor: float = 1.0,
        proc: Callable[[], Path | None] = lambda: None,
        default_disk: DiskSettings | None = None,
    ) -> None:
        """Create the engine of a lab whose podman service listens on `socket`.

        limits: resource limits of new nodes, (soft, hard) by name (nofile, nproc); -1 is unlimited.
        blame: called if podman cannot start a node or a command; returns an error if the host is the cause.
        timeout_factor: multiplies every timeout (labctl.nodes.engine.timeout_factor).
        proc: finds the /proc of podman's PID namespace.
        default_disk: the disk of a new node whose description names none.
        """
        self._default_disk = default_disk
        self._has_warned_of_disks = False
        self._lab = lab
        self._socket = socket
        self._api = Api(lab, socket, timeout_factor)
        self._limits = dict(limits or {})
        self._find_host_error = functools.cache(blame)
        self._diagnosis_lock = threading.Lock()
        self._find_proc = proc
        self._known_proc: Path | None = None
        self._creation_lock = threading.Lock()
        self.timeout_factor = timeout_factor

    # -- machines -------------------------------------------------------------------------

    def observe(self) -> Mapping[str, ObservedMachine]:
        return self._machines(appliances=False)

    def appliances(self) -> Mapping[str, ObservedMachine]:
        return self._machines(appliances=True)

    def observe_node(self, name: str) -> ObservedMachine | None:
        return self._machines(appliances=False, only=name).get(name)

    def observe_power(self, names: Collection[str]) -> Mapping[str, ObservedMachine]:
        machines = {}
        for name in names:
            if running := self.running_container(name):
                machines[name] = ObservedMachine(name, State.FROZEN if running.is_frozen else State.ON)
            elif name in self._stored_containers():
                machines[name] = ObservedMachine(name, State.OFF)
        return machines

    def _machines(self, *, appliances: bool, only: str = "") -> Mapping[str, ObservedMachine]:
        """Return the lab's nodes by name; with `appliances`, its other machines, such as the iSCSI target.

        Containers whose creation has not finished are omitted. podman locks each container that it lists.
        only: the name of the only container to list.
        """
        filters = {"label": [f"{LABEL_LAB}={self._lab}", *([LABEL_APPLIANCE] if appliances else [])]}
        if only:
            filters["name"] = [f"^{re.escape(only)}$"]
        query = {"all": "true", "filters": json.dumps(filters)}
        machines = {}
        for item in self._api.call("GET", "/containers/json", params=query).json() or ():
            name = item["Names"][0]
            labels = item.get("Labels") or {}
            is_appliance = LABEL_APPLIANCE in labels
            if is_appliance != appliances or name.endswith(INCOMPLETE_SUFFIX):
                continue
            machines[name] = ObservedMachine(
                name=name,
                state=STATES.get(item["State"], State.OFF),
                image=item.get("ImageID", ""),
                spec_hash=labels.get(LABEL_SPEC, ""),
                started=str(item.get("StartedAt", "")),
                ended=int(item.get("ExitCode", 0)),
                labels=labels,
            )
        return machines

    def create(self, lab: LabSpec, node: NodeSpec, image: str, files: Sequence[File]) -> None:
        """Create a node's container and disk, with these files and any tuning files. It stays off."""
        tuning = timeout_files(self.timeout_factor)
        if lab.cluster.enabled:
            tuning += cluster_timeout_files(self.timeout_factor)
        if lab.is_large:
            # Pacemaker waits at boot for the other nodes, so that a late one is not fenced.
            tuning += peer_files(PEER_SECONDS * len(lab.nodes))
        disk = self._create_disk(node)
        document = container.of_node(
            self._lab, lab, node, image, self._limits, journal=disk.journal if disk else None
        )
        self._create(document, [*tuning, *files], disk)

    def _create_disk(self, node: NodeSpec) -> NodeDisk | None:
        """Create the disk of a new node. Returns None if it needs none, or if the host cannot mount it."""
        if self._inspect(node.name):
            raise ActionFailed(
                Text("A container named {node} already exists.", node=node.name), code="podman.refused"
            )
        # A disk without its container remains from an interrupted creation, as may a temporary container.
        if left_behind := self._disk(node.name):
            self.remove(f"{node.name}{INCOMPLETE_SUFFIX}")
            left_behind.remove()
        settings = self._default_disk if node.disk_mib is None else DiskSettings(node.disk_mib)
        if settings is None or not settings.size_mib:  # the size 0 means no disk
            return None
        disk = NodeDisk(node_disk.image_of(self._socket.parent, node.name), self._root())
        try:
            disk.create(settings)
        except HostLacks as error:
            if error.code != node_disk.UNAVAILABLE:
                raise
            # The host does not support such disks, so the node's files stay on the host's file system.
            if not self._has_warned_of_disks:
                self._has_warned_of_disks = True
                current().warn(node_disk.fallback_warning(error))
            return None
        return disk

    def create_appliance(self, appliance: Appliance, image: str, files: Sequence[File]) -> None:
        self._create(container.of_appliance(self._lab, appliance, image, self._limits), files)

    def _create(
        self, document: Mapping[str, Any], files: Sequence[File], disk: NodeDisk | None = None
    ) -> None:
        """Create a container from podman's specification (`document`), and write these files into it.

        It has a temporary name until it is complete, in case labctl is killed. Containers are created one at
        a time, because concurrent requests can make podman 4.3 store a stale mount count, and that container
        then cannot start (store.mount() in containers/storage 1.43).
        """
        name = str(document["name"])
        temporary_name = f"{name}{INCOMPLETE_SUFFIX}"
        self._share([mount["source"] for mount in document["mounts"] if mount["type"] == "bind"])
        with self._creation_lock:
            self.remove(temporary_name)
            self._api.call("POST", "/containers/create", document={**document, "name": temporary_name})
            # Move the container's writable overlay layer to the node's own disk.
            if disk:
                layer = self._layer_directories(temporary_name)
                disk.take_over(layer["UpperDir"], layer["WorkDir"])
            if files:
                self._put_through_podman(temporary_name, files)
            self._api.call("POST", f"/containers/{temporary_name}/rename", params={"name": name})

    def start(self, name: str) -> None:
        """Start a container, or resume a paused one. It is not an error if it is already running."""
        inspected = self._inspect(name)
        if inspected and inspected["State"]["Status"] == "paused":
            self.thaw(name)
            return
        if inspected:
            mounts = inspected.get("Mounts") or ()
            self._share([mount["Source"] for mount in mounts if mount["Type"] == "bind"])
        # If a node that is off has its own disk, mount it. `init` then mounts the container's overlay, which
        # needs the disk's reserved space in case the disk is full.
        if disk := self._mount_disk_if_off(name):
            with disk.reserve_released():  # if this fails, so does the start, which reports the error
                self._api.call("POST", f"/containers/{name}/init", accept=(NOT_MODIFIED, SERVER_ERROR))
        answer = self._api.call("POST", f"/containers/{name}/start", accept=(NOT_MODIFIED, SERVER_ERROR))
        if answer.status_code == SERVER_ERROR:
            # Prefer an error that names a cause on the host to podman's own message.
            raise (
                self._resource_limit_error(name)
                or self._diagnose()
                or ActionFailed(
                    Text("podman failed to start {node}.", node=name),
                    details=reason_of(answer),
                    code="node.start_refused",
                )
            )

    def _share(self, sources: Sequence[str]) -> None:
        """Make the sources of a container's bind mounts visible in the bubble, as the host has them now."""
        if on_host := [source for source in sources if not source.startswith(IN_BUBBLE)]:
            shared_paths.share(self._root(), on_host)

    def _resource_limit_error(self, name: str) -> LabError | None:
        """Return an error if the container has a resource limit that the host can no longer grant."""
        ulimits = (self._inspect(name) or {}).get("HostConfig", {}).get("Ulimits") or ()
        return out_of_reach(name, {limit["Name"]: limit["Hard"] for limit in ulimits})

    def stop(self, name: str, *, timeout: float) -> None:
        """Shut a container down, and kill it after the timeout. A paused one is powered off at once."""
        if self._state(name) == "paused":
            self.power_off(name)
            return
        self._api.call(
            "POST",
            f"/containers/{name}/stop",
            params={"timeout": int(scaled(timeout, self))},
            timeout=timeout + 20,  # the request must outlast the shutdown and the kill
            accept=(NOT_MODIFIED,),
        )

    def remove(self, name: str) -> None:
        """Remove a container with its anonymous volumes and its disk. It is no error if it is missing."""
        disk = self._disk(name)
        if disk:
            # A process that waits for a stalled disk cannot be killed.
            disk.set_stalled(stalled=False)
        self._api.call(
            "DELETE",
            f"/containers/{name}",
            params={"force": "true", "timeout": 0, "volumes": "true"},
            accept=(NOT_FOUND,),
        )
        if disk:
            disk.remove()

    # -- disks ----------------------------------------------------------------------------

    def has_disk(self, name: str) -> bool:
        return node_disk.image_of(self._socket.parent, name).exists()

    def set_disk_stalled(self, name: str, *, stalled: bool) -> None:
        if (disk := self._disk(name)) and (self.is_on(name) or not stalled):
            disk.set_stalled(stalled=stalled)

    def _disk(self, name: str) -> NodeDisk | None:
        image = node_disk.image_of(self._socket.parent, name)
        return NodeDisk(image, self._root()) if image.exists() else None

    def _mount_disk_if_off(self, name: str) -> NodeDisk | None:
        """Return the disk of a node that is off, after mounting it if necessary.

        Returns None if the node has no disk of its own, or if its container is already using it.
        """
        states_with_disk_in_use = (*STATES, INITIALIZED)  # running, paused, stopping, or about to start
        if not self.has_disk(name) or self._state(name) in states_with_disk_in_use:
            return None
        disk = self._disk(name)
        if disk:
            disk.provide()  # mounts it, unless it is mounted and writable
        return disk

    def _proc_directory(self) -> Path | None:
        """Return the /proc of podman's PID namespace. It is searched for once per start of the lab."""
        if self._known_proc is None or not os.access(self._known_proc, os.F_OK):
            self._known_proc = self._find_proc()
        return self._known_proc

    def _root(self) -> Path:
        """Return the bubble's root directory, as this process sees it. Raises ActionFailed."""
        if proc := self._proc_directory():
            return proc.parent
        if not _is_inside_bubble():
            raise self._api.unreachable(Text("the lab is not running"))
        return INSIDE

    # -- power ----------------------------------------------------------------------------

    def is_on(self, name: str) -> bool:
        return self.running_container(name) is not None

    def running_container(self, name: str, *, or_initialized: bool = False) -> RunningContainer | None:
        """The current boot of a container, as RunningContainer.find() returns it. podman is not asked."""
        root, stored = self._root(), self._stored_container(name)
        if stored is None:
            return None
        return RunningContainer.find(stored, root, self._disk(name), or_initialized=or_initialized)

    def _stored_container(self, name: str) -> StoredContainer | None:
        # podman renames a container first in its database, and may have been killed before its storage.
        containers = self._stored_containers()
        return containers.get(name) or containers.get(f"{name}{INCOMPLETE_SUFFIX}")

    def _stored_containers(self) -> Mapping[str, StoredContainer]:
        return stored_containers(LabPaths(self._lab, self._socket.parent))

    def power_off(self, name: str) -> None:
        """Kill a container as a power cut would, and wait until it has stopped. podman is not asked."""
        with contextlib.ExitStack() as until_exit:
            if running := self.running_container(name):
                until_exit.enter_context(running.mounts_kept())
                running.cut_power()
            if stored := self._stored_container(name):  # it may also have exited a moment ago
                await_exit(name, stored, self._root(), Deadline(EXIT_SECONDS, self))

    def power_on(self, name: str) -> None:
        """Start a node again after a power-off or a reboot. Its pcsd need not wait for a new cluster."""
        self.start(name)
        with contextlib.suppress(LabError):  # pcsd then starts up to 30 s later
            self.execute(name, ["sh", "-c", RELEASE_PCSD], b"", timeout=10)

    def freeze(self, name: str) -> None:
        """Pause the container and block its traffic.

        The host's kernel would otherwise keep answering ARP, ICMP and TCP, which a hung server does not.
        """
        self._api.call("POST", f"/containers/{name}/pause")
        if running := self.running_container(name):
            running.set_silent(silent=True)

    def thaw(self, name: str) -> None:
        """Let a paused container continue, even if podman hangs. It then executes the request later."""

        def unpause() -> None:
            with contextlib.closing(self._api):  # this thread's connection
                self._api.call("POST", f"/containers/{name}/unpause")

        running = self.running_container(name)
        if running:
            running.set_silent(silent=False)
        if not finishes_within(UNPAUSE_SECONDS, unpause) and running:
            running.thaw()

    def set_carrier(self, name: str, network: str, *, present: bool) -> None:
        if running := self.running_container(name):
            running.set_carrier(container.bridge_name(network), present=present)

    def port(self, name: str, interface: str, network: str) -> str | None:  # noqa: ARG002 (one per network)
        connected = self.running_container(name, or_initialized=True)
        return connected.port(container.bridge_name(network)) if connected else None

    def create_ports(self, name: str) -> None:
        disk = self._mount_disk_if_off(name)
        with disk.reserve_released() if disk else contextlib.nullcontext():
            self._api.call("POST", f"/containers/{name}/init", accept=(NOT_MODIFIED,))

    # -- inside ---------------------------------------------------------------------------

    def node(self, name: str) -> EngineNode:
        return EngineNode(
            self, name, grace_seconds=5, run_directory=functools.partial(self._run_directory, name)
        )

    def _run_directory(self, name: str) -> Path | None:
        """Return the host's path to a container's /run; None if the container is not running."""
        running = self.running_container(name) if self._proc_directory() else None
        return running.root / f"proc/{running.pid}/root/run" if running else None

    def put(self, name: str, files: Sequence[File]) -> None:
        """Write files into a container. Raises ActionFailed, TimedOut."""
        arguments = {"target": "/", "name": None, "trusted": True, "owners": True}
        result = self._execute_if_running(
            name, scripts.with_arguments("receive_files.py", arguments), pack(files)
        )
        if result is None:
            self._put_through_podman(name, files)
        elif result[0] != 0:
            raise ActionFailed(
                Text("Cannot copy files to {node}.", node=name),
                details=result[2].decode(errors="replace").strip(),
                code="node.write_failed",
            )

    def _put_through_podman(self, name: str, files: Sequence[File]) -> None:
        self._mount_disk_if_off(name)
        self._api.call(
            "PUT",
            f"/containers/{name}/archive",
            params={"path": "/", "copyUIDGID": "false"},
            data=pack(files),
        )

    def get(self, name: str, path: str) -> bytes:
        """Return the content of a file in a container.

        Raises ActionFailed, with the code node.not_a_file if only the file is missing; TimedOut.
        """
        result = self._execute_if_running(name, ["sh", "-c", READ_FILE, "sh", path], b"")
        if result is None:
            content = self._get_through_podman(name, path)
        elif result[0] in (0, NOT_A_FILE):
            content = result[1] if result[0] == 0 else None
        else:
            raise incomplete_read(result[2].decode(errors="replace").strip())
        if content is None:
            raise ActionFailed(
                Text("{path} on {node} is not a file.", path=path, node=name), code="node.not_a_file"
            )
        return content

    def _get_through_podman(self, name: str, path: str) -> bytes | None:
        self._mount_disk_if_off(name)
        answer = self._api.call(
            "GET", f"/containers/{name}/archive", params={"path": path}, accept=(NOT_FOUND,)
        )
        is_container_missing = answer.status_code == NOT_FOUND and self._inspect(name) is None
        if is_container_missing:
            raise self._api.refused("GET", f"/containers/{name}/archive", reason_of(answer))
        return first_file(answer.content) if answer.status_code == OK else None

    def _execute_if_running(
        self, name: str, argv: Sequence[str], stdin: bytes
    ) -> tuple[int, bytes, bytes] | None:
        """Returns None if the container is off or frozen, so that only podman can reach its files.

        Otherwise podman is avoided: it holds the container's lock while it waits for a stalled disk.
        """
        try:
            return self.execute(name, argv, stdin, FILE_SECONDS)
        except ActionFailed as error:
            if error.code != "exec.not_started":
                raise
            return None

    def execute(
        self, name: str, argv: Sequence[str], stdin: bytes, timeout: float
    ) -> tuple[int, bytes, bytes]:
        """Run a command in a container, and return its exit code, stdout and stderr.

        Raises ActionFailed if it cannot be started, and TimedOut if the node does not end it in time.
        """
        out, err = bytearray(), bytearray()
        try:
            code = container_command.execute(
                self._root(),
                name,
                argv,
                stdin=stdin or None,
                on_stdout=out.extend,
                on_stderr=err.extend,
                deadline=Deadline.fixed(scaled(timeout, self)),
                cancel=Cancellation(),  # a step of labctl's own is not abandoned halfway
                directory="/",
                environment={"LC_ALL": "C.UTF-8"},
            )
        except TimeoutError:
            seconds = scaled(timeout, self)
            message = Text("{node} did not answer within {seconds:.0f} s.", node=name, seconds=seconds)
            raise TimedOut(message, details=shlex.join(argv)) from None
        except ActionFailed:
            self._require_runtime(name)
            raise
        return code, bytes(out), bytes(err)

    def _require_runtime(self, name: str) -> None:
        """Raise ActionFailed if the container runtime is broken, which only a test container can show.

        A failed command alone is no proof, because a node that is going down also refuses commands.
        """
        running, directory = self.running_container(name), self._run_directory(name)
        is_alive = running and not running.is_frozen and directory and os.access(directory, os.F_OK)
        # _diagnose() runs the test container, and returns an error if the host is the cause.
        if is_alive and (host_error := self._diagnose()):
            failure = ActionFailed(
                host_error.message, details=host_error.details, fix=host_error.fix, code="podman.refused"
            )
            raise internal_failures.noted(failure)

    def _diagnose(self) -> LabError | None:
        with self._diagnosis_lock:  # nodes fail concurrently: one diagnosis serves all
            return self._find_host_error()

    def writable_layer(self, name: str) -> Path | None:
        if disk := self._mount_disk_if_off(name) or self._disk(name):
            return disk.layer
        return self._layer_directories(name).get("UpperDir")

    def _layer_directories(self, name: str) -> Mapping[str, Path]:
        """Return GraphDriver.Data of podman-container-inspect(1), as this process sees the paths."""
        paths = self._api.call("GET", f"/containers/{name}/json").json()["GraphDriver"]["Data"] or {}
        return {key: self._root() / path.lstrip("/") for key, path in paths.items()}

    def console(self, name: str) -> str:
        """Return the last 30 lines of a container's output; empty if the container does not exist."""
        answer = self._api.call(
            "GET",
            f"/containers/{name}/logs",
            params={"stdout": "true", "stderr": "true", "tail": "30"},
            accept=(NOT_FOUND,),
        )
        return _without_frames(answer.content if answer.status_code == OK else b"").decode(errors="replace")

    def close(self) -> None:
        self._api.close()

    def _inspect(self, name: str) -> dict[str, Any] | None:
        answer = self._api.call("GET", f"/containers/{name}/json", accept=(NOT_FOUND,))
        return answer.json() if answer.status_code == OK else None

    def _state(self, name: str) -> str:
        document = self._inspect(name)
        return str(document["State"]["Status"]) if document else "missing"


def _without_frames(log: bytes) -> bytes:
    """Join the data of a log's frames. Each starts with a stream number, three zeros and a 32-bit length."""
    frames, data = io.BytesIO(log), b""
    while header := frames.read(8):
        data += frames.read(int.from_bytes(header[4:]))
    return data


def _is_inside_bubble() -> bool:
    return MODULE_OF_PID1 in Path("/proc/1/cmdline").read_text()
