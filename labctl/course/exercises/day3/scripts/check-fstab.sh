# Arguments: shared disks, or their mount points. Fails if /etc/fstab mounts one of them at boot, by any of its names.
# A volume that is inactive on this node has no UUID to read, so only its path and its mount point identify it.
same_device() { [ -b "$1" ] && [ -b "$2" ] && [ "$(mountpoint -x "$1")" = "$(mountpoint -x "$2")" ]; }
entries=$(findmnt --fstab --raw --noheadings --output SOURCE,TARGET,OPTIONS) || exit 0
for disk; do
  uuid=$(blkid --probe --output value --match-tag UUID "$disk")
  label=$(blkid --probe --output value --match-tag LABEL "$disk")
  while read -r source target options; do
    [[ ,$options, != *,noauto,* || ,$options, = *,x-systemd.automount,* ]] || continue
    case ${source//\"/} in
      "$disk" | "UUID=$uuid" | "/dev/disk/by-uuid/$uuid" | "LABEL=$label" | "/dev/disk/by-label/$label") ;;
      *) [ "${target%/}" = "$disk" ] || same_device "$source" "$disk" || continue ;;
    esac
    problem "/etc/fstab mounts $source at $target at boot, without the cluster; remove that line" \
      "부팅할 때 클러스터와 상관없이 /etc/fstab이 $source 디스크를 $target 위치에 마운트합니다. 그 줄을 지우세요"
  done <<<"$entries"
done
