"""Obtains a family's base image: from the store, from a registry, or built with mmdebstrap.

A base built from packages already includes the node's packages, so that they are written, hashed and stored
once instead of twice.
"""

from __future__ import annotations

import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from labctl.base import run
from labctl.base.errors import CommandFailed, HostLacks, TimedOut
from labctl.base.text import Joined, ProgressCallback, Text
from labctl.host import packages
from labctl.host.capacity import available_memory
from labctl.host.limits import container_limits, ulimit_options
from labctl.image import host_access, registry_answer, watchdog
from labctl.image.auto_order import WITHDRAWN
from labctl.image.build_log import BuildLog
from labctl.image.debian_sources import base_sources
from labctl.image.inputs import family_files, input_files, packages_hash, stage
from labctl.image.layer import write_image
from labctl.image.store import ImageStore
from labctl.labfile.family import Family, load_family, sources

BASES = "localhost/labctl/base"  # the repository of base images that are built from packages
ANSWER_SECONDS = 20.0
PULL_SECONDS = 3600.0
REPOSITORY_SECONDS = 60.0
MMDEBSTRAP_SECONDS = 1800.0
# The root file system (1.9 GiB) is built in a tmpfs of this size if there is enough memory. dpkg syncs its
# database after every package, which costs nothing there.
TREE = 3 * 1024**3
MEMORY_FOR_TREE = 2 * TREE
# Arguments: SIZE TREE ARCHIVE PYTHON WRITE COMMAND … The script runs COMMAND, packs the resulting TREE/root
# into ARCHIVE, and hashes the archive while writing it. mmdebstrap can pack too, but takes three times as
# long.
_MAKE = """
[ "$1" = 0 ] || mount -t tmpfs -o mode=0755,size="$1" labctl "$2"
tree=$2 archive=$3 python=$4 write=$5; shift 5
"$@" || exit
failed() { echo $? >"$archive.failed"; }
pack() { tar -C "$tree/root" --numeric-owner --xattrs-include=security.capability --exclude='./dev/*' -c .; }
{ pack || failed; } | "$python" -I -S -c "$write" "$archive" || failed
[ ! -e "$archive.failed" ] || exit "$(cat "$archive.failed")"
"""

# hashlib uses OpenSSL, which is twice as fast as sha256sum on CPUs without SHA instructions.
_WRITE = """
import hashlib, sys
digest = hashlib.sha256()
with open(sys.argv[1], "wb") as archive:
    while part := sys.stdin.buffer.read(1 << 20):
        archive.write(part)
        digest.update(part)
with open(sys.argv[1] + ".sum", "w") as file:
    file.write(digest.hexdigest())
"""


@dataclass(frozen=True)
class BaseImage:
    """A base image in the store. kind: local, pulled or packages."""

    reference: str
    kind: str


def packages_tag(family: Family) -> str:
    """Return the tag of the base image that is built from packages. It changes with the package lists.

    A family that installs the same packages as its parent shares the parent's base.
    """
    digest = packages_hash(sources(), family)
    if family.extends and packages_hash(sources(), parent := load_family(family.extends)) == digest:
        return packages_tag(parent)
    return f"{BASES}:{family.name}-{digest[:12]}"


def _without_hash(tag: str) -> str:
    """Return a tag from packages_tag() without its hash."""
    return tag.rpartition("-")[0]


def bare_tag(family: Family) -> str:
    """Return the tag of the base image that is built from packages, but lacks the node's packages."""
    return f"{BASES}:bare-{family.name}"


def local_base(
    store: ImageStore, family: Family, *, fresh: bool = False, bare: bool = False
) -> BaseImage | None:
    """Return a base image that the store already has, whether pulled or built from packages.

    fresh: ignore images built from packages, because their packages may be outdated.
    bare: also accept an image without the node's packages.
    """
    references = [family.base]
    if not fresh:
        references.append(packages_tag(family))
        if bare:
            references.append(bare_tag(family))
    for reference in references:
        if store.inspect(reference) is not None:
            return BaseImage(reference, "local")
    return None


def pull(
    store: ImageStore, name: str, on_line: ProgressCallback, login: Mapping[str, str] = {}
) -> tuple[BaseImage | None, str]:
    """Pull a base image. Returns (image, ""), or (None, the reason in one line) if that fails.

    login: {"REGISTRY_AUTH_FILE": the path of the registry credentials}, or empty to use root's own.
    """
    on_line(Text("Pulling {base}.", base=name))
    options = [f"--authfile={path}" for path in login.values()]
    seconds = ANSWER_SECONDS  # the timeout of the current step, for the error message
    try:
        # First test with a short timeout that the registry answers at all, so that a silent one does not use
        # up the long timeout that a slow download needs.
        store.podman("manifest", "inspect", name, timeout=seconds, check=False)
        seconds = PULL_SECONDS
        result = store.podman_stream("pull", *options, name, timeout=seconds, on_line=on_line)
    except watchdog.BuildStalled:
        return None, Text("no response within {seconds:.0f} s", seconds=watchdog.IDLE_SECONDS)
    except TimedOut:
        return None, Text("no response within {seconds:.0f} s", seconds=seconds)
    if result.ok:
        return BaseImage(name, "pulled"), ""
    return None, pull_reason(result.stdout)


def require_repositories(
    store: ImageStore, family: Family, base: BaseImage, on_line: ProgressCallback
) -> None:
    """Raise HostLacks if no mirror has the family's packages. A base image can outlive its repositories.

    The test runs after the family's family.sh, which gives dnf the host's mirror and certificate authorities.
    A test that is slow, or fails for another reason, proves nothing, so the build then starts anyway.
    """
    if not family.repository_test:
        return
    log, tag = BuildLog(on_line), f"{BASES}:repository-test"
    containerfile = f"FROM {base.reference}\nRUN . /run/labctl/family.sh; {family.repository_test}\n"
    with store.temporary_directory() as scripts:
        stage(family_files(sources(), family, "family.sh"), scripts)
        options = ("--no-cache", *ulimit_options(container_limits()), "--volume", f"{scripts}:/run/labctl:ro")
        try:
            result = store.build(
                tag, containerfile, *options, timeout=REPOSITORY_SECONDS, on_line=log.line, suite=family.suite
            )
        except TimedOut:
            return
    if result.ok:
        store.podman("rmi", "--no-prune", tag, timeout=60, check=False)
    elif log.unfetched:  # the output names a file or repository that no mirror could deliver
        raise HostLacks(
            Text(
                "The package repositories of {title} are not available ({name}).",
                title=family.title,
                name=log.unfetched,
            ),
            details=result.describe(),
            fix=Text("check the network, or choose another distribution with --family"),
            code=WITHDRAWN,
        )


def pull_reason(output: str) -> str:
    """Return the innermost cause from the last "Error:" line of podman's output.

    >>> pull_reason("Trying…\\nError: initializing source docker://x: pinging x: no such host")
    'no such host'
    """
    line = registry_answer.error_line(output)
    if code := registry_answer.MISSING.search(line):
        # The registry's explanation may follow its error code, so the rest of the line is kept.
        before_code, from_code = line[: code.start()], line[code.start() :]
        return (before_code.rpartition(": ")[2] + from_code).strip()
    return line.rpartition(": ")[2].strip() or Text("podman gave no reason")


def from_packages(
    store: ImageStore, family: Family, suite: str, on_line: ProgressCallback, *, bare: bool = False
) -> BaseImage:
    """Build the base image with mmdebstrap. It includes the node's packages unless `bare` is set.

    Raises HostLacks, CommandFailed, TimedOut; BuildFailed if one of the node's packages cannot be installed.
    """
    on_line(Text("Building the {title} base image from packages.", title=family.title))
    tag = bare_tag(family) if bare else packages_tag(family)
    with store.temporary_directory() as folder:
        archive = folder / "base.tar"
        _run_mmdebstrap(store, family, suite, archive, on_line, bare=bare)
        on_line(Text("Importing the base image into the image store."))
        archive_digest = archive.with_suffix(".tar.sum").read_text()  # _run_mmdebstrap() has written it
        write_image(folder / "image", archive, archive_digest)
        pulled = store.copy_in(f"dir:{folder}/image", timeout=PULL_SECONDS)
        # The same family's base images that were built from earlier package lists.
        outdated = [
            name
            for name in store.names(f"{BASES}:*")
            if name != tag and _without_hash(name) == _without_hash(tag)
        ]
        store.podman("tag", pulled, tag, timeout=60)
    if outdated:  # podman only untags an image that other images are based on
        store.podman("rmi", *outdated, timeout=120, check=False)
    return BaseImage(tag, "packages")


def _run_mmdebstrap(
    store: ImageStore, family: Family, suite: str, archive: Path, on_line: ProgressCallback, *, bare: bool
) -> None:
    """Build the root file system with mmdebstrap, and write it to `archive` and its hash to ARCHIVE.sum.

    The archive's directory is used for temporary files, so it must not be shared.
    """
    log = BuildLog(on_line)
    context, tree = archive.with_name("context"), archive.with_name("tree")
    context.mkdir()
    tree.mkdir()
    stage(input_files(sources(), family), context)
    mirrors = base_sources(suite, on_line)
    certificates = ["--include=ca-certificates"] if any("https:" in line for line in mirrors) else []
    # The hook installs the node's packages, which a bare image omits.
    hook = [] if bare else [f"--customize-hook={context}/images/common/bootstrap"]
    tmpfs_bytes = TREE if available_memory() >= MEMORY_FOR_TREE else 0  # with 0, it is built on the disk
    # _MAKE mounts the tmpfs, runs mmdebstrap, and pipes a tar archive of the result to the Python program
    # _WRITE, which writes and hashes it.
    # fmt: off
    argv = ["sh", "-c", _MAKE, "sh", str(tmpfs_bytes), str(tree), str(archive), sys.executable, _WRITE,
            "mmdebstrap", "--variant=minbase", "--format=directory", "--dpkgopt=force-unsafe-io",
            *host_access.around_hooks(archive.parent, hook), *certificates,
            suite, f"{tree}/root", *mirrors]
    # fmt: on
    environment = {
        **store.environment,
        **host_access.apt_environment(),
        "TMPDIR": str(tree),
        "LABCTL_CONTEXT": str(context),
        "LABCTL_ARCHIVES": str(store.archives()),
    }
    made = watchdog.stream(
        store.isolated(*argv), timeout=MMDEBSTRAP_SECONDS, on_line=log.line, env=environment
    )
    if made.ok:
        return
    if log.has_cause:
        raise log.error(family.name, store.root, made.describe())
    raise CommandFailed(
        Text("mmdebstrap failed to build the {title} base image.", title=family.title),
        details=made.describe(),
        fix=Text(
            "see the line that starts with E: above, and check that this host can reach a Debian mirror"
        ),
        code="image.build_failed",
    )


def have_mmdebstrap() -> bool:
    """Whether mmdebstrap can be run here."""
    try:
        return run.run(["mmdebstrap", "--version"], timeout=30, check=False).ok
    except HostLacks:
        return False


def get_base(
    store: ImageStore, family: Family, on_line: ProgressCallback, *, fresh: bool = False, bare: bool = False
) -> BaseImage:
    """Return the family's base image: from the store, else pulled, else built from packages.

    A failed pull is reported through on_line, and again in the error.
    fresh: do not reuse an image built from packages. bare: the node's packages are not needed.
    Raises HostLacks.
    """
    base = local_base(store, family, fresh=fresh, bare=bare)
    if base is not None:
        return base
    pulled, why = pull(store, family.base, on_line)
    return pulled or build_after_failed_pull(store, family, why, on_line, bare=bare)


def build_after_failed_pull(
    store: ImageStore, family: Family, why: str, on_line: ProgressCallback, *, bare: bool
) -> BaseImage:
    """Build the base image from packages, after pulling it has failed. Raises HostLacks.

    why: the reason why the pull failed, which every error of this function includes.
    """
    pull_error = HostLacks(
        Text("Cannot pull the base image {base} ({failure}).", base=family.base, failure=why),
        fix=Text("check the network and try again, or use a saved image: labctl image load FILE"),
        code="image.base_unavailable",
    )
    # Only Debian's families can be built from packages.
    if family.base_from_packages is None:
        if registry_answer.MISSING.search(why):
            # The registry no longer has the image. With this code, `auto` tries the family's successor.
            pull_error.code = WITHDRAWN
        raise pull_error
    on_line(pull_error.message)
    if not have_mmdebstrap():
        try:
            # "debian" is the group of host packages that contains mmdebstrap.
            packages.install_missing(["debian"])
            packages.require(["debian"])
        except HostLacks as error:
            reason = Text(
                "cannot build the base image from packages instead: mmdebstrap is not installed ({refused})",
                refused=error.message,
            )
            pull_error.details = reason
            pull_error.fix = Text("labctl doctor --fix (installs mmdebstrap)")
            raise pull_error from error
    try:
        return from_packages(store, family, family.base_from_packages.suite, on_line, bare=bare)
    except (CommandFailed, TimedOut) as error:
        reason = Text("building the base image from packages also failed: {refused}", refused=error.message)
        pull_error.details = Joined("\n", [reason, error.details])
        pull_error.fix = Text("make sure that a registry or a Debian mirror is reachable, then retry")
        raise pull_error from error
