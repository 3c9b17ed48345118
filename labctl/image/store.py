"""The image store that all labs share: labctl's own container storage, and the podman commands for it."""

from __future__ import annotations

import functools
import json
import shlex
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

import labctl
from labctl.base import files, run
from labctl.base.errors import FREE_DISK_SPACE, HostLacks, NotPermitted
from labctl.base.text import ProgressCallback, Text
from labctl.host.cgroups import private_cgroup2_prefix
from labctl.host.containers_conf import containers_conf, environment, programs, storage_conf
from labctl.host.namespaces import OWN_PROCESSES, unshare
from labctl.image import host_access, watchdog
from labctl.image.run_root import TMP_DIR, discard_earlier_boot

BUILD, BUILD_NEEDS = Text("Building a node image"), 6 * 1024**3
LOCK_WAIT = 3600.0
# The directories in which podman 4.3 and later versions keep layers while copying them into the store
# (containers/image, internal/tmpdir).
HALF_COPIED = ("storage[0-9]*", "container_images_*")
# The text of ErrImageUnknown in containers/storage. The exit code does not identify this error, because
# unshare fails with the same codes.
IMAGE_UNKNOWN = "image not known"
# With SELinux a RUN step would be container_t, which may not write to mounted directories of the host.
NO_LABELS = ("--security-opt", "label=disable")
# Without the module site, Python starts in half the time. The first argument is labctl's location.
_ISOLATED = "import sys; sys.path.append(sys.argv.pop(1)); from labctl.image.isolated import main; main()"


@dataclass(frozen=True)
class ImageStore:
    """A directory with images. Each lab uses its graph_root as an additional image store.

    before_change: called before each build or transfer, which it may prevent by raising LabError.
    """

    root: Path
    before_change: Callable[[], None] = field(default=lambda: None, compare=False, repr=False)

    @property
    def graph_root(self) -> Path:
        return self.root / "storage"

    @property
    def run_root(self) -> Path:
        return self.root / "run"

    def prepare(self) -> None:
        """Make the store usable: create its directories, or clean up after a reboot. Raises NotPermitted."""
        try:
            files.make_plain_directory(self.root)
            self.run_root.mkdir(exist_ok=True, mode=0o700)
            discard_earlier_boot(self.run_root)
            engine = containers_conf(
                programs(), networks=self.root / "networks", tmp=self.run_root / TMP_DIR, events="none"
            )
            storage = storage_conf(self.graph_root.resolve(), self.run_root.resolve())
            if files.read(self.root / "storage.conf") not in ("", storage.strip()):
                self._forget_location()
            for name, text in (("containers.conf", engine), ("storage.conf", storage)):
                if files.read(self.root / name) != text.strip():
                    files.write(self.root / name, text)
        except PermissionError as error:
            raise NotPermitted(
                Text("The image store {path} cannot be written.", path=self.root),
                details=str(error),
                fix=Text("run ./lab or use sudo"),
                code="image.store_not_writable",
            ) from None

    def _forget_location(self) -> None:
        """Delete podman's database after the store has moved. It has the old paths, but nothing on images."""
        shutil.rmtree(self.graph_root / "libpod", ignore_errors=True)
        (self.graph_root / "db.sql").unlink(missing_ok=True)

    def isolated(self, *words: str) -> list[str]:
        """Wrap a command so that its processes and mounts disappear when it exits.

        It runs in its own PID namespace and root directory (labctl.image.isolated), so an interrupted or
        killed build leaves only layers behind. setpriv(1) ends it when labctl ends, even by kill -9.
        """
        own_root = [sys.executable, "-I", "-S", "-c", _ISOLATED, str(Path(labctl.__path__[0]).parent)]
        namespaces = [*unshare(*OWN_PROCESSES), *own_root, *private_cgroup2_prefix()]
        return ["setpriv", "--pdeathsig", "KILL", *namespaces, *words]

    def podman_argv(self, *words: str) -> list[str]:
        """The argv of podman for this store, to be wrapped by isolated().

        The run root is only in storage.conf, because podman 4 limits --runroot to 50 characters.
        """
        return ["podman", "--root", str(self.graph_root), "--storage-driver", "overlay", *words]

    @property
    def environment(self) -> dict[str, str]:
        configuration = environment(self.root)
        return {**host_access.proxy_environment(), **configuration, "TMPDIR": str(self.run_root)}

    def podman(self, *words: str, timeout: float, check: bool = True) -> run.RunResult:
        """Run podman for this store. Raises the errors of labctl.base.run.run()."""
        self.prepare()
        argv = self.isolated(*self.podman_argv(*words))
        return run.run(argv, timeout=timeout, check=check, env=self.environment)

    def podman_stream(self, *words: str, timeout: float, on_line: ProgressCallback) -> run.RunResult:
        """Run podman for this store, passing each output line to on_line.

        Raises as watchdog.stream() does.
        """
        self.prepare()
        argv = self.isolated(*self.podman_argv(*words))
        return watchdog.stream(argv, timeout=timeout, on_line=on_line, env=self.environment)

    def copy_in(self, source: str, *, timeout: float) -> str:
        """Copy in an image from elsewhere on this host, and return its id. Raises CommandFailed, TimedOut."""
        self.prepare()
        argv = self.isolated(*self.podman_argv("pull", "--quiet", source))
        return watchdog.capture(argv, timeout=timeout, env=self.environment).required().stdout.split()[-1]

    @contextmanager
    def temporary_directory(self) -> Iterator[Path]:
        """A directory for one build step. If labctl is killed, clear_leftovers() removes it."""
        with tempfile.TemporaryDirectory(dir=self.run_root, prefix="context-") as name:
            yield Path(name)

    def build(
        self,
        tag: str,
        text: str,
        *options: str,
        timeout: float,
        on_line: ProgressCallback,
        context: Path | None = None,
        suite: str = "",
        mirrors: bool = True,
    ) -> run.RunResult:
        """Build an image from a Containerfile's text (podman-build(1)); layers are kept for the next time.

        options: further arguments for `podman build`.
        context: the directory that COPY takes files from.
        suite: the Debian suite, if the image uses apt.
        mirrors: whether the package mirrors that the user has configured have this image's packages.
        The caller must hold the store's lock.
        """
        with self.temporary_directory() as directory:
            file = directory / "Containerfile"
            file.write_text(text, encoding="utf-8")
            fixed = ("--isolation=chroot", "--network=host", "--layers", "--force-rm", *NO_LABELS)
            arguments = (
                "build",
                *fixed,
                *host_access.build_options(directory, suite, mirrors=mirrors),
                *options,
                "--file",
                str(file),
                "--tag",
                tag,
                str(context or directory),
            )
            return self.podman_stream(*arguments, timeout=timeout, on_line=on_line)

    def inspect(self, reference: str) -> dict[str, Any] | None:
        """podman's description of an image; None if there is no such image.

        Raises HostLacks if podman fails for another reason.
        """
        # A store that has never had an image needs no podman call.
        try:
            (self.graph_root / "overlay-images").stat()
        except FileNotFoundError:
            return None
        index = files.read(self.graph_root / "overlay-images/images.json")
        found: list[dict[str, Any]] = json.loads(_inspected(self, reference, hash(index)))
        return found[0] if found else None

    def records(self, kind: Literal["images", "layers", "containers"]) -> list[dict[str, Any]]:
        return storage_records(self.graph_root, kind)

    def layer_chains(self) -> dict[str, list[dict[str, Any]]]:
        """Return the records of each layer's ancestors and of the layer itself, bottom first, by its id."""
        chains: dict[str, list[dict[str, Any]]] = {}
        for layer in self.records("layers"):  # in the order of creation, so parents come first
            chains[layer["id"]] = [*chains.get(layer.get("parent", ""), []), layer]
        return chains

    def names(self, pattern: str) -> list[str]:
        """Return the image names that match a pattern (the filter `reference` in podman-images(1))."""
        arguments = ("images", "--filter", f"reference={pattern}", "--format", "{{.Repository}}:{{.Tag}}")
        return self.podman(*arguments, timeout=60).stdout.split()

    def read_files(self, reference: str, *paths: str) -> tuple[str, ...]:
        """Return the contents of these text files in an image. Raises CommandFailed if any is missing."""
        # The script mounts the image, and prints each file with an ASCII record separator after it.
        podman = shlex.join(self.podman_argv("image"))
        reader = (
            f'ref=$1; shift; top=$({podman} mount "$ref") || exit; rc=0;'
            ' for path; do cat "$top$path" && printf "\\036" || { rc=$?; break; }; done;'
            f' {podman} unmount "$ref" >/dev/null; exit $rc'
        )
        argv = self.isolated("sh", "-c", reader, "sh", reference, *paths)
        return tuple(run.run(argv, timeout=60, env=self.environment).stdout.split("\036")[:-1])

    def require_free_space(self, needed: int = BUILD_NEEDS) -> None:
        """Raise HostLacks if the store's disk has fewer than `needed` bytes free."""
        self.prepare()
        require_free_space(self.root, needed, BUILD)

    def locked(self, on_line: ProgressCallback, timeout: float = LOCK_WAIT) -> AbstractContextManager[object]:
        """Take the lock for builds and transfers, and report any wait through on_line. Raises TimedOut."""
        self.before_change()
        self.prepare()
        return files.locked(
            self.root / "build.lock",
            Text("another image build in {path} to finish", path=self.root),
            timeout=timeout,
            on_wait=lambda: on_line(
                Text("Another build or transfer is using {path}; waiting for it.", path=self.root)
            ),
        )

    def archives(self) -> Path:
        """Create and return the directory that keeps downloaded packages for the retry of a failed build."""
        folder = self.root / "archives"
        folder.mkdir(exist_ok=True)
        return folder

    def clear_leftovers(self) -> None:
        """Remove the containers and directories of killed builds. The caller must hold the store's lock."""
        listed = self.podman("ps", "--all", "--external", "--quiet", timeout=60, check=False)
        left = listed.stdout.split()
        if left:
            self.podman("rm", "--force", *left, timeout=120, check=False)
        for pattern in ("context-*", "buildah*", "mmdebstrap.*", *HALF_COPIED):
            for folder in self.run_root.glob(pattern):
                shutil.rmtree(folder, ignore_errors=True)
        (self.run_root / "base.tar").unlink(missing_ok=True)


@functools.lru_cache(maxsize=32)
def _inspected(store: ImageStore, reference: str, _index_hash: int) -> str:
    """The output of `podman image inspect`, which stays the same as long as the index of the images does."""
    result = store.podman("image", "inspect", "--format", "json", reference, timeout=60, check=False)
    if not result.ok and IMAGE_UNKNOWN not in result.stderr:
        raise unreadable_store(store.root, result.describe())
    return result.stdout if result.ok else "[]"


def storage_records(
    graph_root: Path, kind: Literal["images", "layers", "containers"]
) -> list[dict[str, Any]]:
    """Read the index of a container storage. Raises HostLacks if it is damaged.

    This is safe because podman replaces the file atomically, and necessary because no podman command lists
    layers.
    """
    path = graph_root / f"overlay-{kind}" / f"{kind}.json"
    try:
        return json.loads(path.read_bytes() or b"[]") or []
    except FileNotFoundError:
        return []
    except ValueError as error:
        raise unreadable_store(graph_root, f"{path}: {error}") from None


def unreadable_store(path: Path, details: str) -> HostLacks:
    """Return the error for a store that cannot be read, so that it is unknown which images exist."""
    return HostLacks(
        Text("The image store {path} cannot be read.", path=path),
        details=details,
        fix="labctl doctor",
        code="image.store_unreadable",
    )


def require_free_space(folder: Path, needed: int, what: str) -> None:
    """Raise HostLacks if less than `needed` bytes are free. what: the operation, for the message."""
    free = shutil.disk_usage(folder).free
    if free < needed:
        raise disk_full_error(folder, needed, what, Text("{free:.1f} GiB is free.", free=free / 1024**3))


def disk_full_error(folder: Path, needed: int, what: str, details: str) -> HostLacks:
    """Return the error for insufficient disk space in `folder`.

    needed: the required space in bytes.
    what: the operation that requires it, as the subject of the message.
    """
    return HostLacks(
        Text(
            "{what} requires {needed:.0f} GiB of free space in {folder}.",
            what=what,
            needed=needed / 1024**3,
            folder=folder,
        ),
        details=details,
        fix=FREE_DISK_SPACE,
        code="host.disk_full",
    )
