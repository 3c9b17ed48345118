# Drops the packets of each path in turn. A block is read and written back until the path has failed, and once more.
limit={pace.start}
rewrite() {
  timeout "$limit" dd if=/dev/mapper/shared of=/dev/mapper/shared bs=4096 count=1 iflag=direct oflag=direct \
    conv=notrunc status=none && return
  [ $? != 124 ] ||
    problem "without the path through $portal, a request to the device hung for $limit s" \
      "$portal 주소의 경로가 끊기자 장치에 대한 요청이 ${limit}초 동안 멈췄습니다"
  problem "without the path through $portal, a request to the device failed" \
    "$portal 주소의 경로가 끊기자 장치에 대한 요청이 실패했습니다"
}
has_failed() { rewrite; ! path_is A "$portal"; }
for portal in {node2.storage} {node2.internal}; do
  progress "cutting the path through $portal" "$portal 주소의 경로를 끊는 중"
  nft -f - <<END || exit
table ip labctl_proof {
  chain output {
    type filter hook output priority 0;
    ip daddr $portal tcp dport 3260 drop
  }
}
END
  within "$limit" has_failed ||
    problem "the path through $portal was cut, but still counts as active after $limit s" \
      "$portal 주소의 경로가 끊겼는데 $limit초가 지나도 정상으로 표시됩니다"
  rewrite
  progress "waiting for the path through $portal to recover" "$portal 주소의 경로가 복구되기를 기다리는 중"
  nft delete table ip labctl_proof
  within "$limit" both_active ||
    problem "the path through $portal did not come back within $limit s" \
      "$portal 주소의 경로가 $limit초 안에 돌아오지 않았습니다"
done
