# shellcheck shell=bash
# The journey: what a user does on a host in two days.

lab() { # VERB …: bounded, and patient with a slow machine
    env "$mark" "${user_variables[@]}" timeout --kill-after=30 "${seconds:-600}" "$program" "$@"
}

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi; }

processes() { as_root grep -lszFx "$mark" /proc/[0-9]*/environ; }

traces() { # what a lab could leave on its host
    printf '%s\n' /sys/class/net/* /sys/class/iscsi_session/*
    grep -F "/$name" /proc/self/mountinfo
    grep -sF "/$name/" /sys/block/loop*/loop/backing_file
    find /sys/fs/cgroup -type d -name "$name" 2>/dev/null
    as_root find "$labctl_state/labs" -mindepth 1 -maxdepth 1 -name "*$name*" 2>/dev/null
    processes
    true
}

up() {
    # Without the mark in the lab's processes, nothing_left would prove nothing.
    seconds=3000 lab up --lab "$name" "${up_options[@]}" && [ -n "$(processes)" ]
}

as_expected() { # the lab's family and storage driver
    lab status --lab "$name" --json | "$python" -c '
import json, sys
status = json.load(sys.stdin)
for key, found, wanted in zip(("family", "driver"), (status["family"], status["storage"]["driver"]), sys.argv[1:]):
    if not found or wanted not in ("", found):
        sys.exit("Expected %s: %s. Found: %s." % (key, wanted or "any", found))
' "$expect_family" "$expect_driver"
}

validate() { # validate exits with 0 if checks are skipped; those of logins and disks must pass
    lab validate --lab "$name" --json | "$python" -c '
import json, sys
checks, required = json.load(sys.stdin)["checks"], set(sys.argv[1:])
wrong = [c for c in checks if c["status"] == "failed" or (c["id"] in required and c["status"] != "passed")]
lines = ["%(status)s %(id)s %(node)s: %(message)s" % check for check in wrong]
lines += ["missing " + name for name in sorted(required - {check["id"] for check in checks})]
sys.exit("\n".join(lines) or None)
' login.key login.password login.pcsd storage.data
}

started() { # what is different after each boot of node2, in containers and in virtual machines
    lab exec node2 --lab "$name" -- \
        sh -c 'cut -d " " -f 22 /proc/1/stat; cat /proc/sys/kernel/random/boot_id'
}

online() { lab exec node2 --lab "$name" -- sh -c 'crm_mon -1 | grep "Online:.* node2"'; }

fence() { # node2, and wait until it is back in the cluster
    local before now deadline=$((SECONDS + 600))
    before=$(started) || return
    lab exec node1 --lab "$name" -- pcs stonith fence node2.example.com || return
    until now=$(started) && [ "$now" != "$before" ] && online; do
        [ "$SECONDS" -lt "$deadline" ] || { echo "Timed out waiting for node2 to come back."; return 1; }
        sleep 1
    done
}

write_work() { # WORD: into a file of node1, and onto the first shared disk
    # shellcheck disable=SC2016  # the node's shell replaces $0
    lab exec node1 --lab "$name" -- \
        sh -ec 'echo "$0" >/root/work; dd if=/root/work of=/dev/sdb conv=notrunc,fsync; sync /root/work' "$1"
}

has_work() { # WORD: node2 reads the disk
    local file disk
    file=$(lab exec node1 --lab "$name" -- cat /root/work) || return
    disk=$(lab exec node2 --lab "$name" -- head -n 1 /dev/sdb) || return
    echo "Expected: $1. In node1's file: $file. On the shared disk: $disk."
    [ "$file" = "$1" ] && [ "$disk" = "$1" ]
}

restore() { lab snapshot restore noon --lab "$name" && has_work noon; }

snapshot() { # what came after a snapshot is gone when it is restored
    write_work noon && lab snapshot create noon --lab "$name" && write_work afternoon && restore
}

# The stand-in for a reboot of the host. Podman mounts a /proc of its own, where no bind mount could give it
# another boot id. So the ids that labctl and podman have stored become those of an earlier boot instead.
reboot_host() {
    local deadline=$((SECONDS + 60)) pids
    while mapfile -t pids < <(processes | cut -d / -f 3) && [ ${#pids[@]} -gt 0 ]; do
        [ "$SECONDS" -lt "$deadline" ] || { echo "These processes survive SIGKILL: ${pids[*]}"; return 1; }
        as_root sh -c 'kill -KILL "$@"' sh "${pids[@]}" || true
        sleep 0.2
    done
    if [ -n "$entered" ]; then
        as_root mount -t tmpfs -o mode=755 tmpfs /run && as_root mount -t tmpfs tmpfs /tmp || return
        [ "$entered" != used-laptop ] || mount_at_boot || return
    fi
    as_root find "$labctl_state/images" "$labctl_state/labs/$name" -name storage -prune -o -type f -size -1024k \
        -exec grep -lIZF "$(cat "$boot_id")" {} + \
        | as_root xargs -0 -t sed -i "s/$(cat "$boot_id")/$(cat /proc/sys/kernel/random/uuid)/g"
}

next_morning() { # `up` finds the lab, the work and the image store again
    lab up --lab "$name" && has_work evening && lab image ls
}

up_again() {
    local said
    said=$(lab up --lab "$name" --json "${up_options[@]}") || return
    echo "$said"
    [[ $said =~ \"changed\":\ *false ]]
}

nothing_left() {
    local left # a lock that an interrupted run had left may have gone
    left=$(comm -13 <(sort <<<"$before_up") <(traces | sort))
    [ -z "$left" ] || { printf 'Left behind:\n%s\n' "$left"; return 1; }
}

stall() { # a write waits for node1's disk, and finishes once the fault is healed
    local write=(exec node1 --lab "$name" -- sh -c 'echo written >/root/stalled && sync /root/stalled')
    local writer waited=yes
    lab fault inject stall-disk node1 --lab "$name" || return
    lab "${write[@]}" &
    writer=$!
    sleep 5
    [ -e "/proc/$writer" ] || waited=
    lab fault heal --lab "$name" && wait "$writer" || return
    [ -n "$waited" ] || { echo "The write did not wait."; return 1; }
}

exercise() { # it fails before it is solved, and passes afterwards
    local code=0
    lab exercise day2/stonith-file --lab "$name" || return
    lab check --quick --lab "$name" || code=$?
    [ "$code" -eq 1 ] || { echo "Expected: the unsolved exercise exits with 1. Found: $code."; return 1; }
    lab solve --lab "$name" && lab check --lab "$name"
}

terminal() {
    as_root env "$mark" LABCTL_STATE="$labctl_state" PYTHONPATH="$clone" \
        timeout --kill-after=30 600 "$python" -P "$clone/ci/host_table/terminal.py" "$name" "$program"
}

audit() { # of a cluster with one service, which survives each failure
    lab exec node1 --lab "$name" -- pcs resource create app ocf:pacemaker:Dummy --wait=120 \
        && lab audit --lab "$name" --kind node
}

is_as_listed() { # podman, Python and the login are those of the case's row
    local base
    base=$("$python" -c 'import sys; print(sys.base_prefix)') || return
    echo "Expected: podman $wanted_podman, Python $wanted_python, $login. Found: Python in $base, and:"
    podman --version | tee /dev/stderr | grep -qF " ${wanted_podman#conda:}." || return
    "$python" --version | tee /dev/stderr | grep -qF " ${wanted_python#conda:}." || return
    if [[ $wanted_python == conda:* ]]; then [[ $base == "$conda"/* ]]; else [ "$base" = /usr ]; fi || return
    if [ "$login" = root ]; then [ "$(id -u)" -eq 0 ]; else [ "$(id -u)" -ne 0 ]; fi || return
    [ "$userland" != sid-next ] || { sudo --version | grep sudo-rs && sudo cp --version | grep uutils; }
}

versions() { # CASE
    printf "%-11s runs      %s, %s, %s, %s\n" "$1" "$(podman --version)" \
        "$(crun --version 2>/dev/null | head -n 1)" \
        "$("$python" --version)" "$(uname -sr)" | sed 's/ version//g'
}

journey() { # CASE
    name=m-$1
    # A run that was killed may have left its lab. On a fresh host this would set up what `up` is to set up.
    [ ! -e "$labctl_state/labs/$name" ] || lab down --yes --lab "$name" || return
    before_up=$(traces)
    if step "$1" up up \
        && versions "$1" \
        && { [ "$1" = here ] || step "$1" row is_as_listed; } \
        && { [ "$1" != used-laptop ] || step "$1" unharmed is_unharmed; } \
        && step "$1" doctor lab doctor \
        && step "$1" status as_expected \
        && step "$1" validate validate \
        && step "$1" fence fence \
        && step "$1" stall stall \
        && step "$1" snapshot snapshot \
        && step "$1" again up_again \
        && step "$1" work write_work evening \
        && step "$1" reboot reboot_host \
        && step "$1" morning next_morning \
        && step "$1" restore restore \
        && step "$1" terminal terminal \
        && step "$1" audit audit \
        && step "$1" exercise exercise \
        && step "$1" down lab down --yes --lab "$name" \
        && step "$1" clean nothing_left; then
        return
    fi
    { lab doctor; lab logs --lab "$name" --lines 30; lab down --yes --lab "$name"; } 2>&1 \
        | sed 's/^/    /'
    return 1
}
