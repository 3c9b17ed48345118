# Arguments: shared disks. Fails if /etc/fstab mounts one of them at boot, by any of its names.
entries=$(findmnt --fstab --raw --noheadings --output SOURCE,TARGET,OPTIONS) || exit 0
for disk; do
  uuid=$(blkid --probe --output value --match-tag UUID "$disk")
  label=$(blkid --probe --output value --match-tag LABEL "$disk")
  while read -r source target options; do
    [[ ,$options, != *,noauto,* || ,$options, = *,x-systemd.automount,* ]] || continue
    case ${source//\"/} in
      "UUID=$uuid" | "/dev/disk/by-uuid/$uuid" | "LABEL=$label" | "/dev/disk/by-label/$label") ;;
      *) [ -b "$source" ] && [ "$(mountpoint -x "$source")" = "$(mountpoint -x "$disk")" ] || continue ;;
    esac
    problem "/etc/fstab mounts $source at $target, also while another node uses the disk; remove that line" \
      "다른 노드가 디스크를 쓰는 동안에도 /etc/fstab이 $source 디스크를 $target 위치에 마운트합니다. 그 줄을 지우세요"
  done <<<"$entries"
done
