"""What the root directories of the bubble and of the image store have of the host, and what they lack."""

import os
import sys
from pathlib import Path

import pytest

from labctl.base.callers import PASSED_PREFIX
from labctl.base.errors import CommandFailed
from labctl.base.run import run
from labctl.host import own_root
from labctl.image.store import ImageStore
from tests.rig.bubble_root import in_bubble_root
from tests.rig.markers import needs_root

pytestmark = needs_root

DISK = "/run/media/김 철수/USB"
WITH_DISK = f"""
mount -t tmpfs run /run && mkdir -p '{DISK}' && mount -t tmpfs usb '{DISK}'
mkdir '{DISK}/data' && echo thesis >'{DISK}/data/file'
"""
PROPAGATIONS = pytest.mark.parametrize("propagation", ["shared", "private"])
WITH_PODMAN_SETTINGS = """
mount -t tmpfs etc /etc/containers && cd /etc/containers && mkdir -p oci/hooks.d certs.d registries.conf.d
touch containers.conf storage.conf mounts.conf registries.conf policy.json auth.json
"""
KEPT_SETTINGS = ["auth.json", "certs.d", "policy.json", "registries.conf", "registries.conf.d"]


def in_store(tmp_path, *argv, host="true", **variables):
    store = ImageStore(tmp_path / "images")
    store.prepare()
    staged = ["unshare", "--mount", "sh", "-ec", f'{host}\nexec "$@"', "sh", *store.isolated(*argv)]
    return run(staged, timeout=60, env=store.environment | variables).stdout


@PROPAGATIONS
def test_a_disk_that_the_lab_does_not_use_can_be_unmounted(tmp_path, propagation):
    script = f"grep -c ^usb /proc/mounts || true; $ON_HOST umount '{DISK}'"
    assert in_bubble_root(tmp_path, script, host=f"{WITH_DISK}\nmount --make-r{propagation} /") == "0\n"


@PROPAGATIONS
@pytest.mark.parametrize("is_shared_later", [False, True])
def test_a_disk_that_the_lab_uses_is_busy(tmp_path, propagation, is_shared_later):
    script = f"cat '{DISK}/data/file'; $ON_HOST umount '{DISK}' 2>&1 || true"
    said = in_bubble_root(
        tmp_path,
        f"share '{DISK}/data'; {script}" if is_shared_later else script,
        host=f"{WITH_DISK}\nmount --make-r{propagation} /",
        host_paths=[] if is_shared_later else [f"{DISK}/data"],
    )
    assert said.startswith("thesis\n")
    assert "busy" in said


def test_a_shared_file_is_renewed_after_an_editor_has_replaced_it(tmp_path):
    file = f"{DISK}/data/file"
    script = f"""
    share '{file}'; $ON_HOST sh -c 'echo corrected >"$0.new"; mv "$0.new" "$0"' '{file}'
    share '{file}'; cat '{file}'
    """
    assert in_bubble_root(tmp_path, script, host=WITH_DISK) == "corrected\n"


def test_links_on_the_way_to_a_path_are_kept(tmp_path):
    host = f"{WITH_DISK}\nln -s media /run/first; ln -s '/run/first/김 철수/../김 철수/USB' /run/second"
    script = "cat /run/second/data/file; readlink /run/first"
    assert in_bubble_root(tmp_path, script, host=host, host_paths=["/run/second/data"]) == "thesis\nmedia\n"


def test_the_hosts_root_cannot_replace_the_labs(tmp_path):
    with pytest.raises(CommandFailed) as caught:
        in_bubble_root(tmp_path, "share /")
    assert "Cannot mount these paths" in caught.value.details


def test_the_lab_gets_no_device_of_the_host_as_a_volume(tmp_path):
    script = "share /dev /dev/loop-control; ls /dev"
    assert "loop-control" not in in_bubble_root(tmp_path, script).split()


@pytest.mark.needs("up")
def test_only_podmans_settings_for_registries_are_kept(tmp_path):
    host = f"{WITH_PODMAN_SETTINGS}\nmount --make-rshared /"
    script = "ls /etc/containers; $ON_HOST test -e /etc/containers/mounts.conf"
    assert in_bubble_root(tmp_path, script, host=host).split() == KEPT_SETTINGS
    assert in_store(tmp_path, "sh", "-c", "cd /etc && ls containers", host=host).split() == KEPT_SETTINGS


def test_the_store_has_only_the_disks_that_its_command_names(tmp_path):
    count = ("sh", "-c", "grep -c ^usb /proc/mounts || true")
    assert in_store(tmp_path, *count, host=WITH_DISK) == "0\n"
    assert in_store(tmp_path, *count, f"dir:{DISK}/data/new-file", host=WITH_DISK) == "1\n"


def test_the_store_has_locks_of_its_own(tmp_path):
    host = "mount -t tmpfs shm /dev/shm && touch /dev/shm/libpod_lock"
    assert in_store(tmp_path, "sh", "-c", "cd /dev && ls shm", host=host) == ""


def test_the_store_keeps_the_proxy_and_logins_but_no_other_variable(tmp_path):
    kept = {"https_proxy": "http://127.0.0.1:9", "REGISTRY_AUTH_FILE": f"{DISK}/data/file"}
    script = 'cat "$REGISTRY_AUTH_FILE"; echo "$https_proxy" "$NOTIFY_SOCKET$STORAGE_DRIVER"'
    said = in_store(
        tmp_path, "sh", "-c", script, host=WITH_DISK, NOTIFY_SOCKET="@a", STORAGE_DRIVER="vfs", **kept
    )
    assert said.split() == ["thesis", kept["https_proxy"]]


def test_the_store_has_the_users_credential_helpers(tmp_path):
    helper = f"{DISK}/data/docker-credential-cloud"
    host = f"{WITH_DISK}\ncp /bin/echo '{helper}'\nPATH=$PATH:'{DISK}/data'"
    assert in_store(tmp_path, "docker-credential-cloud", "login", host=host) == "login\n"


@pytest.mark.needs("up")
def test_a_store_can_be_moved(tmp_path):
    first, second = tmp_path / "first", tmp_path / "a disk with a label of more than fifty characters in all"
    ImageStore(first).podman("images", timeout=120)
    first.rename(second)
    used = ImageStore(second).podman("info", "--format", "{{.Store.RunRoot}}", timeout=120)
    assert used.stdout.strip() == str(second / "run")


def test_a_program_outside_usr_brings_its_libraries(tmp_path, monkeypatch):
    for directory in ("conda/bin", "links"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "conda/bin/podman").touch()
    (tmp_path / "links/podman").symlink_to(tmp_path / "conda/bin/podman")
    monkeypatch.setenv("PATH", os.pathsep.join([str(tmp_path / "links"), str(tmp_path / "unused")]))
    needed = set(own_root.installations(["podman"]))
    assert {str(tmp_path / name) for name in ("links/podman", "conda/bin", "conda/lib")} <= needed
    assert not any("unused" in path for path in needed)


def test_the_callers_variables_for_a_lab_file_do_not_reach_the_image_store(tmp_path):
    variables = in_store(tmp_path, "env", **{f"{PASSED_PREFIX}WORD": "s3cret", "LABCTL_WORD": "kept"})
    assert "LABCTL_WORD=kept" in variables
    assert "s3cret" not in variables


# A copy of the host's root directory. Without SELinux, the kernel stores labels as any other attribute.
WITH_LABELS = """
mount -t tmpfs host /mnt && cd /mnt && mkdir old
for entry in /*; do
    if [ -L "$entry" ]; then cp -Pf "$entry" .
    elif [ -d "$entry" ] && [ "$entry" != /mnt ]; then mkdir ".$entry" && mount --rbind "$entry" ".$entry"; fi
done
"$PYTHON" -c 'import os
for path, kind in {".": b"root_t", "lib": b"lib_t"}.items():
    os.setxattr(path, "security.selinux", b"system_u:object_r:%s:s0\\0" % kind, follow_symlinks=False)'
pivot_root . old
"""
SHOW_LABELS = """"$PYTHON" -c 'import os
for path in ("/", "/lib"):
    names = [name for name in os.listxattr(path, follow_symlinks=False) if name == "security.selinux"]
    print([os.getxattr(path, name, follow_symlinks=False).split(b":")[2] for name in names])'
"""


@pytest.mark.skipif(not Path("/lib").is_symlink(), reason="this host's /lib is not a link")
def test_the_root_and_its_links_have_the_selinux_labels_of_the_hosts(tmp_path):
    assert in_bubble_root(tmp_path, SHOW_LABELS, host=WITH_LABELS) == "[b'root_t']\n[b'lib_t']\n"
    of_this_host = run(["sh", "-c", SHOW_LABELS], timeout=60, env={"PYTHON": sys.executable}).stdout
    assert in_bubble_root(tmp_path, SHOW_LABELS) == of_this_host
