# Arguments: a shared disk, and the directory at which the cluster is to mount it. Fails if it is mounted elsewhere.
for at in $(findmnt -rno MAJ:MIN,TARGET | sed -n "s/^$(mountpoint -x "$1") //p"); do
  [ "$at" = "$2" ] ||
    problem "the shared disk is mounted at $at, not at $2" "공유 디스크가 $2 위치가 아닌 $at 위치에 마운트되어 있습니다"
done
