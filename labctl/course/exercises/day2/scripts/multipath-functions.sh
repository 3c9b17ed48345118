# path_is STATE PORTAL: the kernel lists each path as MAJOR:MINOR, followed by A (active) or F (failed).
path_is() {
  local disk
  disk=$(readlink -e "/dev/disk/by-path/ip-$2:3260-iscsi-"{target.name}-lun-0) &&
    dmsetup status shared 2>/dev/null | grep -qF " $(cat "/sys/class/block/${disk##*/}/dev") $1 "
}
both_active() { path_is A {node2.storage} && path_is A {node2.internal}; }
within() { local end=$((SECONDS + $1)); until "${@:2}"; do [ $SECONDS -lt $end ] || return 1; sleep 1; done; }
