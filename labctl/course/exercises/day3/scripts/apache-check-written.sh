# Reads the page from the disk without mounting it, which only the cluster may do (xfs_db(8): path, ls, bmap).
# Where the disk is mounted, the check `index` reads the page, and the disk itself may not be up to date.
! findmnt -rno MAJ:MIN | grep -qxF "$(mountpoint -x {disk.sdb})" || exit 0
inspect() { xfs_db -r "$@" {disk.sdb} 2>/dev/null; }
files=$(inspect -c 'ls /' | awk '$3 == "regular" { print $6 }' | xargs)
[[ " $files " = *' index.html '* ]] ||
  problem "sdb has no index.html; its files are: ${files:-none}" "sdb에 index.html 파일이 없습니다. 현재 파일: ${files:-없음}"
# xfsprogs 6.1 prints "current daddr is N", and 6.13 "datadev daddr is N".
sector=$(inspect -c 'path /index.html' -c 'dblock 0' -c daddr | sed -n 's/.* daddr is //p')
size=$(inspect -c 'path /index.html' -c 'print core.size' | sed -n 's/^core.size = //p')
page=
[ "$size" = 0 ] || page=$(dd if={disk.sdb} iflag=direct,skip_bytes skip=$((sector * 512)) bs=64K count=1 status=none | head -c "$size")
[[ $page = *'Hello Pacemaker World'* ]] ||
  problem "index.html contains: ${page:-nothing}" "index.html의 내용: ${page:-없음}"
