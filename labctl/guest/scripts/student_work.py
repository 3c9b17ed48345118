"""Records a node's files at the start of an exercise, and later reports what the student has changed.

Argument: JSON with "paths", those that the exercise names, and "record": true for the start, possibly in the
"background". A report's request may have "cib" (return the start's CIB), "since" (the journal from that time)
and "units" (their logs). With "first_change": true, the answer only names one difference from the start.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import stat
import sys
import zlib
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

FORMAT = 1
START_FILE = "/var/lib/labctl-exercise-start.json"
CIB_FILE = "/var/lib/pacemaker/cib/cib.xml"
HISTORY_FILE = "/root/.bash_history"
ONLY_TYPED = "a command was typed"  # the weakest sign of work, which comes last
RUNNING_UNITS = "/run/systemd/units"  # has a link for each unit from its start (src/core/unit.c in systemd)
SEARCHED = ("/etc", "/root", "/home", "/srv", "/opt", "/usr/local", "/usr/lib/ocf/resource.d")
SCRATCH = ("/tmp", "/var/tmp", "/mnt", "/var/www")  # noqa: S108 - work in them explains no failed check
MAX_DEPTH, NAMED_DEPTH = 6, 2  # below SEARCHED, and below a directory that the exercise names
MAX_ENTRIES, MAX_FILE_BYTES, MAX_CHANGES, MAX_LINES, MAX_LINE_LENGTH = 20_000, 65_536, 300, 200, 1000
# A directory with more new files is a program's data, in which only the settings are read.
MAX_WRITTEN_BY_HAND, SETTINGS_SUFFIXES = 15, (".conf", ".cnf")
# Programs write these by themselves, or they are large and never part of a task.
IGNORED = re.compile(
    r"^/(?:dev|proc|sys)(?:/|$)|^/etc/(?:ssl|pki|rc\w\.d|alternatives|selinux|mtab|adjtime|lvm/(?:archive|backup))\b"
    r"|^/usr/local/lib/labctl(?:/|$)|^/etc/profile\.d/labctl-|/__pycache__(?:/|$)"
    r"|/\.(?:cache|local|targetcli|\w+_history|lesshst|viminfo|pwd\.lock)$|/known_hosts|(?:~|-|\.sw\w|\.bak|\.old)$"
)
# Only their names are compared: they have secrets, logs, or the software of packages.
UNREAD = re.compile(r"shadow$|\.log$|^/(?:run|var/log|var/mail|usr/(?!local))")
# A stat() hangs if the server or the cluster of such a file system is gone.
BLOCKING_TYPES = ("nfs", "nfs4", "gfs2", "ocfs2", "cifs", "autofs")
# These start on demand or late in a boot. The journal is not among them, so a reboot counts as a change.
STARTS_BY_ITSELF = re.compile(r"labctl-|pcsd|dbus|user[@-]|systemd-(?!journald)")
PROGRAM_DIRECTORY = re.compile(r"/etc/[^/.]+")
SETTING = re.compile(r"([A-Za-z][\w.-]*)\s*[=: \t]\s*(\S.*)")
CONFIGURATION = re.compile(r"<configuration>.*</configuration>", re.DOTALL)  # without the CIB's counters
JOURNAL = ("journalctl", "--no-pager", "--quiet", "--output=short-unix")
JOURNAL_SECONDS = 20


def main(request: Mapping[str, Any]) -> None:
    if request.get("record"):
        if request.get("background"):
            detach()
        record(request["paths"])
    elif request.get("first_change"):
        print(json.dumps({"first_change": next(changes_since_start(), "")}))
    else:
        print(json.dumps(report(request)))


def detach() -> None:
    """Continue in a process of the lowest priority, for which the caller does not wait."""
    if os.fork():
        os._exit(0)
    os.setsid()
    os.nice(19)
    for descriptor in (0, 1, 2):
        os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)


def record(paths: Sequence[str]) -> None:
    files = {}
    for path, status in entries(paths).items():
        files[path] = [signature(status), *(checksum(line) for line in lines_of(path, status))]
    with open(START_FILE, "w", encoding="utf-8") as file:
        json.dump({"format": FORMAT, "cib": read(CIB_FILE), "paths": list(paths), "files": files}, file)


def report(request: Mapping[str, Any]) -> dict[str, Any]:
    """Return the requested logs, and the student's changes if the start was recorded."""
    answer: dict[str, Any] = {"journal": [], "units": {}}
    if request.get("since"):
        answer["journal"] = journal("--lines=300", f"--since=@{request['since']:.3f}")
    for unit in request.get("units", ()):
        answer["units"][unit] = journal("--lines=30", f"--unit={unit}")
    start = recorded_start()
    if not start:
        return answer
    current = entries(request["paths"])
    changes = changed_files(start["files"], current)
    return {
        **answer,
        "began": os.stat(START_FILE).st_mtime,
        "cib": start["cib"] if request.get("cib") else "",
        "files": changes,
        "definitions": list(other_definitions(changes, current))[:MAX_LINES],
        "missing": [path for path in request["paths"] if path not in current],
        "history": read(HISTORY_FILE)[-MAX_FILE_BYTES:],
        "services": service_starts(),
        "mount_points": [point for point, _ in mounts()],
    }


def recorded_start() -> dict[str, Any]:
    """Return what record() has stored; {} if that is missing or has another format."""
    try:
        start = json.loads(read(START_FILE))
    except ValueError:
        return {}
    return dict(start) if start.get("format") == FORMAT else {}


def changes_since_start() -> Iterator[str]:
    """Yield a description of each sign that somebody has worked on this node.

    Unlike report(), it also counts deleted files, changed comments and temporary files.
    """
    start = recorded_start()
    if "paths" not in start:  # older versions did not store them
        yield "the start was not recorded"
        return
    began = os.stat(START_FILE).st_mtime
    if CONFIGURATION.findall(start["cib"]) != CONFIGURATION.findall(read(CIB_FILE)):
        yield "the CIB has changed"
    for service, started in service_starts().items():
        if started > began and not STARTS_BY_ITSELF.match(service):
            yield f"{service} was started"
    current = entries(start["paths"])
    for path in sorted({*start["files"], *current} - {START_FILE}):
        if path not in current or path not in start["files"]:
            yield f"{path} was created or deleted"
        elif not is_unchanged(start["files"][path][0], current[path]):
            yield f"{path} has changed"
    for directory in SCRATCH:
        for path, status in files_below([(directory, NAMED_DEPTH)]).items():
            if status.st_mtime > began and not stat.S_ISDIR(status.st_mode):
                yield f"{path} has changed"
    if os.path.exists(HISTORY_FILE) and os.stat(HISTORY_FILE).st_mtime > began:
        yield ONLY_TYPED


def is_unchanged(old_signature: str, status: os.stat_result) -> bool:
    """Compare a file with its signature. A directory's time also changes with each file that is ignored."""
    if stat.S_ISDIR(status.st_mode):
        return old_signature.startswith(f"{access(status)} ")
    return old_signature == signature(status)


def mounts() -> Iterator[list[str]]:
    """Yield the mount point and the type of each file system (proc_pid_mounts(5))."""
    return (line.split()[1:3] for line in read("/proc/self/mounts").splitlines())


def entries(paths: Sequence[str]) -> dict[str, os.stat_result]:
    """The files in SEARCHED, those below the named paths, and those beside these and their parents."""
    depths = dict.fromkeys(SEARCHED, MAX_DEPTH)
    for path in paths:
        depths.setdefault(path, NAMED_DEPTH)
    for path in paths:
        parent = path
        while parent != "/":
            parent = os.path.dirname(parent)
            depths.setdefault(parent, 1)
    searched = tuple(f"{root}/" for root in SEARCHED)
    return files_below([(root, depth) for root, depth in depths.items() if not root.startswith(searched)])


def files_below(roots: Sequence[tuple[str, int]]) -> dict[str, os.stat_result]:
    """Return the status of each file, by path. roots: each directory with the depth to which it is read."""
    blocking = tuple(f"{point}/" for point, kind in mounts() if kind in BLOCKING_TYPES)
    found: dict[str, os.stat_result] = {}

    def is_skipped(path: str) -> bool:
        return bool(IGNORED.search(path)) or f"{path}/".startswith(blocking) or len(found) >= MAX_ENTRIES

    def walk(directory: str, depth: int) -> None:
        for name in listing(directory):
            path = os.path.join(directory, name)
            if is_skipped(path):
                continue
            with contextlib.suppress(OSError):
                found[path] = status = os.lstat(path)
                if depth > 1 and stat.S_ISDIR(status.st_mode):
                    walk(path, depth - 1)

    for directory, depth in roots:
        if not is_skipped(directory):
            walk(directory, depth)
    return found


def changed_files(start: Mapping[str, list[Any]], current: Mapping[str, os.stat_result]) -> list[Any]:
    """The files that are new, or have new lines or permissions."""
    old_names: dict[str, list[str]] = {}
    for path in start:
        old_names.setdefault(os.path.dirname(path), []).append(os.path.basename(path))
    new_counts = Counter(os.path.dirname(path) for path in current if path not in start)
    changes = []
    for path, status in current.items():
        old_signature, *old_lines = start.get(path, [""])
        if old_signature == signature(status) or path == START_FILE:
            continue
        is_data = new_counts[os.path.dirname(path)] > MAX_WRITTEN_BY_HAND and not path.endswith(
            SETTINGS_SUFFIXES
        )
        added = [
            line for line in ([] if is_data else lines_of(path, status)) if checksum(line) not in old_lines
        ]
        if added or not old_signature.startswith(f"{access(status)} "):
            changes.append(
                {
                    "path": path,
                    "is_new": not old_signature,
                    "access": access(status),
                    "modified": status.st_mtime,
                    "lines": added[:MAX_LINES],
                    "siblings": [] if old_signature else old_names.get(os.path.dirname(path), [])[:MAX_LINES],
                }
            )
        if len(changes) == MAX_CHANGES:
            break
    return changes


def other_definitions(changes: Sequence[Any], current: Mapping[str, os.stat_result]) -> Iterator[list[str]]:
    """Yield [path, line, other path, other line] for each new setting that has another value, too.

    The other file belongs to the same program, as /etc/my.cnf and /etc/my.cnf.d/server.cnf do.
    """
    for change in changes:
        path = change["path"]
        written = {setting_name(line): line for line in change["lines"] if setting_name(line)}
        if not written:
            continue
        program = PROGRAM_DIRECTORY.match(path)
        prefixes = (f"{program[0]}/", f"{program[0]}.") if program else ()
        related = [other for other in current if other == path or other.startswith(prefixes)]
        for other in related[:MAX_LINES]:
            for line in lines_of(other, current[other]):
                new_line = written.get(setting_name(line))
                if new_line and line not in change["lines"]:
                    yield [path, new_line, other, line]


def setting_name(line: str) -> str:
    setting = SETTING.fullmatch(line)
    return setting[1].replace("_", "-").lower() if setting else ""


def lines_of(path: str, status: os.stat_result) -> list[str]:
    """The lines of a small text file, without comments."""
    if not stat.S_ISREG(status.st_mode) or status.st_size > MAX_FILE_BYTES or UNREAD.search(path):
        return []
    text = read(path)
    if "\0" in text or "PRIVATE KEY" in text or text.startswith("<cib "):
        return []
    lines = (line.strip()[:MAX_LINE_LENGTH] for line in text.splitlines())
    return [line for line in lines if line and not line.startswith(("#", ";"))]


def service_starts() -> dict[str, float]:
    """When each running service was started."""
    starts = {}
    for name in listing(RUNNING_UNITS):
        if service := re.fullmatch(r"invocation:(.+)\.service", name):
            with contextlib.suppress(OSError):
                starts[service[1]] = os.lstat(f"{RUNNING_UNITS}/{name}").st_mtime
    return starts


def journal(*options: str) -> list[str]:
    import subprocess  # slow to import

    try:
        done = subprocess.run([*JOURNAL, *options], capture_output=True, timeout=JOURNAL_SECONDS, check=False)
    except (OSError, subprocess.TimeoutExpired):
        return []
    return done.stdout.decode(errors="replace").splitlines()


def access(status: os.stat_result) -> str:
    return f"{stat.filemode(status.st_mode)} {status.st_uid}:{status.st_gid}"


def signature(status: os.stat_result) -> str:
    return f"{access(status)} {status.st_size} {status.st_mtime_ns}"


def checksum(line: str) -> int:
    return zlib.crc32(line.encode())


def listing(directory: str) -> list[str]:
    try:
        return sorted(os.listdir(directory))
    except OSError:
        return []


def read(path: str) -> str:
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except OSError:
        return ""


if __name__ == "__main__":
    main(json.loads(sys.stdin.read()))
