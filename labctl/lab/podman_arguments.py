"""Finds the host's paths in a podman command line, which may also have paths of containers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from labctl.host.own_root import paths_named_in

# From podman(1), podman-run(1) and podman-exec(1). All their other options take a value.
FLAGS = frozenset({
    "--debug", "--detach", "--disable-content-trust", "--env-host", "--help", "--http-proxy", "--init",
    "--interactive", "--latest", "--no-healthcheck", "--no-hostname", "--no-hosts", "--no-session", "--noout",
    "--oom-kill-disable", "--passwd", "--privileged", "--publish-all", "--quiet", "--read-only",
    "--read-only-tmpfs", "--remote", "--replace", "--rm", "--rmi", "--rootfs", "--sig-proxy", "--syslog",
    "--tls-verify", "--transient-store", "--tty", "--unsetenv-all", "--version",
})  # fmt: skip
SHORT_FLAGS = "DPdiqrt"
# The options of these commands whose value has a path of the host, and none of a container.
HOST_OPTIONS = frozenset({
    "--authfile", "--blkio-weight-device", "--cert-dir", "--cidfile", "--conmon-pidfile", "--decryption-key",
    "--device-read-bps", "--device-read-iops", "--device-write-bps", "--device-write-iops", "--env-file",
    "--hosts-file", "--init-path", "--label-file", "--log-opt", "--pidfile", "--pod-id-file",
    "--signature-policy",
})  # fmt: skip
MOUNT_OPTIONS = frozenset({"-v", "--volume", "--device"})  # HOST[:CONTAINER[:OPTIONS]]
# The options of other commands, such as build and commit, whose value is meant for a container.
CONTAINER_OPTIONS = frozenset({
    "--annotation", "--build-arg", "-c", "--change", "--env", "--filter", "--format", "--health-cmd",
    "--infra-command", "--label",
})  # fmt: skip


def host_paths(arguments: Sequence[str]) -> list[str]:
    """The existing paths of the host that podman needs for these arguments."""
    global_options, words = _split_options(arguments, "Dr")
    if words[:1] == ["container"]:
        words = words[1:]
    named = [value for _, value in global_options]
    match words:
        case ["cp", *rest]:
            named += [word for word in rest if word.startswith("/")]  # not CONTAINER:PATH
        case ["exec", *rest]:
            named += _in_options(_split_options(rest, f"{SHORT_FLAGS}l")[0])
        case ["run" | "create", *rest]:
            options, image_and_command = _split_options(rest, SHORT_FLAGS)
            named += [*_in_options(options), *image_and_command[:1]]  # e.g. oci-archive:PATH
        case _:
            named += _in_other_command(words)
    return list(paths_named_in(named))


def _split_options(words: Sequence[str], short_flags: str) -> tuple[list[tuple[str, str]], list[str]]:
    """Return the leading options that have a value, and the words after all options."""
    options: list[tuple[str, str]] = []
    remaining = iter(words)
    for word in remaining:
        if word == "--":
            break
        if not word.startswith("-"):
            return options, [word, *remaining]
        if word.startswith("--"):
            name, equals, value = word.partition("=")
            if name not in FLAGS:
                options.append((name, value if equals else next(remaining, "")))
        elif letters := word[1:].lstrip(short_flags):  # as in -itv/a:/b
            options.append((f"-{letters[0]}", letters[1:].removeprefix("=") or next(remaining, "")))
    return options, list(remaining)


def _in_options(options: Sequence[tuple[str, str]]) -> Iterator[str]:
    for name, value in options:
        if name in HOST_OPTIONS or (name == "--security-opt" and value.startswith("seccomp=")):
            yield value
        elif name in MOUNT_OPTIONS:
            source, colon, rest = value.partition(":")
            if colon or name == "--device":  # a volume with one path is an anonymous one
                yield source
                yield from rest.partition(":")[2:]  # the options, such as upperdir=PATH
        elif name == "--mount":
            yield from (field for field in value.split(",") if field.startswith(("src=", "source=")))


def _in_other_command(words: Sequence[str]) -> Iterator[str]:
    remaining = iter(words)
    for word in remaining:
        name, equals, value = word.partition("=")
        if name in MOUNT_OPTIONS or name in CONTAINER_OPTIONS:
            yield from _in_options([(name, value if equals else next(remaining, ""))])
        else:
            yield word
