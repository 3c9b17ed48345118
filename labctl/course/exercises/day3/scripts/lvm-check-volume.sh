# Arguments: volume group, volume, disk, size in MiB or "all", and optionally where it is mounted as XFS.
name=$1-$2
[ -z "$5" ] || mountpoint -q "$5" || problem "$5 is not mounted" "$5 디렉터리가 마운트되어 있지 않습니다"
sizes=$(lsblk --bytes --raw --noheadings --output NAME,SIZE "$3")
read -r disk size < <(awk -v name="$name" 'NR == 1 { disk = $2 } $1 == name { print int(disk / 2^20), int($2 / 2^20) }' <<<"$sizes")
[ "$size" ] || problem "$1/$2 is not an active volume on this disk" "$1/$2 볼륨이 이 디스크에 없거나 활성화되지 않았습니다"
# LVM's metadata and a partition table take a few extents.
case $4 in all) [ "$size" -ge $((disk - 16)) ] ;; *) [ "$size" = "$4" ] ;; esac ||
  problem "$2 has $size MiB of the disk's $disk MiB" "$2 볼륨의 크기: 디스크 $disk MiB 중 $size MiB"
[ "$5" ] || exit 0
mounted=$(findmnt --raw --noheadings --output SOURCE,FSTYPE "$5")
[ "$mounted" = "/dev/mapper/$name xfs" ] || problem "$5 has $mounted" "$5 디렉터리에 마운트된 것: $mounted"
