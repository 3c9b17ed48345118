"""Node images in a container registry: push, pull, and the repository that `up` asks before it builds."""

from __future__ import annotations

import contextlib
import math
import os
import re
from collections.abc import Iterator

from labctl.base.errors import ActionFailed, CommandFailed, LabError, NotPermitted, TimedOut, UsageError
from labctl.base.text import ProgressCallback, Text
from labctl.image import auto_order, origin, registry_answer
from labctl.image.base_image import pull_reason
from labctl.image.build import BuiltImage, find_image
from labctl.image.identity import published_tag, require_image, require_usable
from labctl.image.reference import Reference, login_environment, parse
from labctl.image.store import ImageStore
from labctl.image.transaction import Transaction, transaction
from labctl.image.transfer import drain, transfer

REPOSITORY, TIMEOUT = "LABCTL_IMAGE_REPOSITORY", "LABCTL_IMAGE_TIMEOUT"
NONE = "none"
IDLE_SECONDS = 60
FIND_SECONDS = 10  # for the origin's repository, which is only a default and must not delay the build


class NotPublished(ActionFailed):
    """The registry answered, and has no such image."""

    code = "registry.image_not_found"


def push(family: str, target: str, store: ImageStore, say: ProgressCallback) -> tuple[BuiltImage, str]:
    """Push a family's image. If `target` has no tag, the tag that `up` looks for is used.

    Returns the image and its name in the registry. Raises UsageError, NotPermitted, TimedOut, ActionFailed.
    """
    reference = parse(target)
    if reference.version.startswith("@"):
        raise UsageError(
            Text("An image cannot be pushed to a digest (@sha256:…); use a tag."),
            fix=f"labctl image push {reference.repository}",
            code="registry.invalid_reference",
        )
    with transaction(store, say) as current:
        image = require_image(family, store)
        name = reference.name(published_tag(image.family))
        upload(current, image.id, reference, name, say)
    return image, name


def upload(current: Transaction, source: str, reference: Reference, name: str, say: ProgressCallback) -> None:
    """Push the stored image `source` to a registry, under the full image name `name`.

    current: the transaction that holds the store's lock.
    reference: the parsed repository address, which selects the login.
    """
    idle = _timeout_seconds(IDLE_SECONDS)
    # The push needs a local tag of that name, which the transaction removes at its end.
    current.begin_changes(name)
    current.store.podman("tag", source, name, timeout=60)
    with _registry_errors(reference, name):
        transfer(
            current,
            lambda images: drain(images.push(name, stream_logs=True)),
            Text("pushing {image}", image=name),
            say,
            env=login_environment(reference),
            idle_seconds=idle,
        )


def download(
    current: Transaction,
    reference: Reference,
    name: str,
    say: ProgressCallback,
    *,
    idle_seconds: float,
    find_seconds: float,
) -> None:
    """Pull the image `name` into the store. If the user's login is refused, try again without it.

    current: the transaction that holds the store's lock.
    reference: the parsed repository address, which selects the login.
    idle_seconds, find_seconds: the timeouts for a transfer that receives no data, and for finding the image.
    """

    def pull_with(login: dict[str, str]) -> None:
        """Pull the image. login: the environment that selects a credentials file; empty for the default."""
        with _registry_errors(reference, name):
            transfer(
                current,
                lambda images: drain(images.pull(name, stream_logs=True)),
                Text("pulling {image}", image=name),
                say,
                env=login,
                idle_seconds=idle_seconds,
                find_seconds=find_seconds,
            )

    login = login_environment(reference)
    try:
        pull_with(login)
    except NotPermitted:
        if not login:
            raise
        pull_with({})  # a registry refuses an expired login even for a public image


def pull(family: str, source: str, store: ImageStore, say: ProgressCallback) -> tuple[BuiltImage, str]:
    """Pull an image and make it its family's node image.

    If `source` has no tag, the tag that matches this labctl is used. Returns the image and its name in the
    registry. Raises UsageError, BadFile, NotPermitted, TimedOut, ActionFailed.
    """
    reference, idle = parse(source), _timeout_seconds(IDLE_SECONDS)
    with transaction(store, say) as current:
        return _pull_node_image(family, reference, current, say, idle_seconds=idle)


def pull_matching(
    family: str, store: ImageStore, say: ProgressCallback, note: ProgressCallback = lambda _: None
) -> BuiltImage | None:
    """Pull a prebuilt node image that matches this labctl's sources; return None if it has to be built.

    The repository is the one that the user has configured, or else that of the GitHub project from which
    labctl was installed. The caller must not hold the store's lock. Raises UsageError for an invalid
    setting, OSError for a full disk.
    say: receives the progress, and the reason why a pull failed.
    note: receives a notice of where the image came from, unless the user has configured the repository.
    """
    is_configured, reference = REPOSITORY in os.environ, default_repository()
    if reference is None:
        return None
    idle, find = default_timeouts()
    values = {"repository": reference.repository, "setting": f"{REPOSITORY}={NONE}"}
    with transaction(store, say) as current:
        if found := find_image(family, store=store):  # the previous holder of the lock may have stored it
            return found
        if not is_configured:
            say(
                Text(
                    "Looking for a node image in {repository}. To build it instead, set {setting}.", **values
                )
            )
        try:
            image, _ = _pull_node_image(family, reference, current, say, idle_seconds=idle, find_seconds=find)
        except LabError as error:
            say(Text("{failure} Building the image locally instead.", failure=error.message))
            return None
    if not is_configured:
        note(Text("The node image is from {repository}. To build images instead, set {setting}.", **values))
    return image


def default_repository() -> Reference | None:
    """Return the repository that `up` pulls from: the configured one, or else that of labctl's origin.

    Raises UsageError for an invalid setting.
    """
    return _configured_repository() if REPOSITORY in os.environ else _origins_repository()


def default_timeouts() -> tuple[float, float]:
    """Return two timeouts for default_repository(): for an idle transfer, and for finding the image.

    Raises UsageError for an invalid setting.
    """
    idle_seconds = _timeout_seconds(IDLE_SECONDS)
    is_configured = REPOSITORY in os.environ
    # A repository that the user has not chosen must not delay the local build for long.
    find_seconds = math.inf if is_configured else _timeout_seconds(FIND_SECONDS)
    return idle_seconds, find_seconds


def _configured_repository() -> Reference | None:
    """Parse LABCTL_IMAGE_REPOSITORY; return None if it is empty or "none". Raises UsageError."""
    configured = os.environ[REPOSITORY]
    if configured.lower() in ("", NONE):
        return None
    try:
        return parse(configured)
    except UsageError as error:
        error.details = f"{REPOSITORY}={configured}"
        raise


def _origins_repository() -> Reference | None:
    repository = origin.image_repository()
    return parse(repository) if repository else None


def _pull_node_image(
    family: str,
    reference: Reference,
    current: Transaction,
    say: ProgressCallback,
    *,
    idle_seconds: float,
    find_seconds: float = math.inf,
) -> tuple[BuiltImage, str]:
    """Pull and tag the family's node image, and return it with its name in the registry.

    The family `auto` stands for several candidates; the first one that the repository has is used.
    """
    store = current.store
    candidates = auto_order.candidates(family, current.store)
    names = [reference.name(published_tag(candidate)) for candidate in candidates]
    # If the reference has its own tag or digest, all candidates have the same name, which is tried once.
    *preferred, last = dict.fromkeys(names)
    # The transaction removes these names from the store at its end; only image.tag stays.
    current.begin_changes(*preferred, last)

    def fetch(name: str) -> tuple[BuiltImage, str]:
        download(current, reference, name, say, idle_seconds=idle_seconds, find_seconds=find_seconds)
        image = require_usable(store.inspect(name) or {}, name, family)
        store.podman("tag", image.id, image.tag, timeout=60)
        return image, name

    for name in preferred:
        with contextlib.suppress(NotPublished):
            return fetch(name)
    # If the last one is missing too, its error reaches the caller.
    return fetch(last)


def _timeout_seconds(default: int) -> int:
    """Return the timeout that the user has set, or else the default. Raises UsageError."""
    value = os.environ.get(TIMEOUT) or str(default)
    if not re.fullmatch(r"[1-9][0-9]{0,5}", value):
        raise UsageError(
            Text("{variable} must be a positive number of seconds: {value!r}", variable=TIMEOUT, value=value),
            fix=f"export {TIMEOUT}={IDLE_SECONDS}",
            code="env.invalid_value",
        )
    return int(value)


@contextlib.contextmanager
def _registry_errors(reference: Reference, name: str) -> Iterator[None]:
    """Translate podman's failures in the block into registry errors, each with a fix."""
    host = reference.host
    try:
        yield
    except TimedOut as error:
        raise TimedOut(
            Text("The registry {host} is not responding.", host=host),
            details=error.message,
            fix=Text("try again, or set a longer timeout in {variable}", variable=TIMEOUT),
            code="registry.timed_out",
        ) from None
    except CommandFailed as error:
        error_line = registry_answer.error_line(error.details)
        if registry_answer.REFUSED.search(error_line):
            raise NotPermitted(
                Text(
                    "Access to {image} was denied: the image requires a login or does not exist.", image=name
                ),
                details=error.details,
                fix=f"podman login {host}",
                code="registry.access_denied",
            ) from None
        if registry_answer.MISSING.search(error_line):
            raise NotPublished(
                Text("The registry has no image {image}.", image=name), fix="labctl build"
            ) from None
        raise ActionFailed(
            Text("The transfer of {image} failed: {reason}.", image=name, reason=pull_reason(error.details)),
            details=error.details,
            fix=Text("check the address, the proxy settings and /etc/containers/registries.conf"),
            code="registry.transfer_failed",
        ) from None
