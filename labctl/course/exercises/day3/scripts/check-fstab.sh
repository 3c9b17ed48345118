# Arguments: shared disks, or their mount points. Fails if /etc/fstab or an enabled mount unit mounts one of them at
# boot, by any of its names.
# A volume that is inactive on this node has no UUID to read, so only its path and its mount point identify it.
same_device() { [ -b "$1" ] && [ -b "$2" ] && [ "$(mountpoint -x "$1")" = "$(mountpoint -x "$2")" ]; }
# is_disk SOURCE TARGET
is_disk() {
  case ${1//\"/} in
    "$disk" | "UUID=$uuid" | "/dev/disk/by-uuid/$uuid" | "LABEL=$label" | "/dev/disk/by-label/$label") ;;
    *) [ "${2%/}" = "$disk" ] || same_device "$1" "$disk" ;;
  esac
}
entries=$(findmnt --fstab --raw --noheadings --output SOURCE,TARGET,OPTIONS)
units=$(find /etc/systemd/system -mindepth 2 -type l \( -name '*.mount' -o -name '*.automount' \) -printf '%f\n')
[ "$entries$units" ] || exit 0
for disk; do
  uuid=$(blkid --probe --output value --match-tag UUID "$disk")
  label=$(blkid --probe --output value --match-tag LABEL "$disk")
  while read -r source target options; do
    [[ ,$options, != *,noauto,* || ,$options, = *,x-systemd.automount,* ]] || continue
    ! is_disk "$source" "$target" ||
      problem "/etc/fstab mounts $source at $target at boot, without the cluster" \
        "부팅할 때 클러스터와 상관없이 /etc/fstab이 $source 디스크를 $target 위치에 마운트합니다"
  done <<<"$entries"
  for unit in $units; do
    # While something is mounted there, `systemctl show` would name that instead.
    source=$(systemctl cat -- "${unit%.*}.mount" | sed -n 's/^\s*What\s*=\s*//p' | tail -n 1)
    ! is_disk "$source" "$(systemd-escape --unescape --path -- "${unit%.*}")" ||
      problem "the unit $unit mounts $source at boot, without the cluster" \
        "부팅할 때 클러스터와 상관없이 $unit 유닛이 $source 디스크를 마운트합니다"
  done
done
