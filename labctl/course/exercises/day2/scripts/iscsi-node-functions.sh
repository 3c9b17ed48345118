# These functions need report.sh.
# Prints the target, the address and the CHAP settings of each of the node's records.
records() {
  iscsiadm -m node -o show --show 2>/dev/null | awk -F ' = ' '
    $1 == "node.name" { target = $2 }
    $1 ~ /^node\.session\.auth\.(authmethod|username|password)$/ { sub(/.*\./, "", $1); chap = chap " " $1 "=" $2 }
    $1 == "node.conn[0].address" { address = $2 }
    /^# END RECORD/ { print target " (" address "," chap ")"; chap = "" }'
}
report_sessions() {
  local sessions
  sessions=$(iscsiadm -m session -P 1 2>/dev/null | awk '
    /Current Portal:/ { portal = $3; sub(/,.*/, "", portal) }
    /Iface Initiatorname:/ { name = $3 }
    /iSCSI Session State:/ { print portal " (" name ", " $4 ")" }')
  [ "$sessions" ] ||
    report "the node has no iSCSI session; its records are" "노드에 iSCSI 세션이 없습니다. 노드의 레코드" "$(records)"
  report "the node's sessions are" "노드의 세션" "$sessions"
}
# Prints the size of each disk of all sessions.
disk_sizes() {
  local disk
  for disk in $(iscsiadm -m session -P 3 | sed -n 's/.*Attached scsi disk \([a-z]*\).*/\1/p'); do
    blockdev --getsize64 "/dev/$disk"
  done
}
report_sizes() { report "the sizes of the node's iSCSI disks in bytes are" "노드의 iSCSI 디스크 크기(바이트)" "$1"; }
# Fails unless the record of the target at this address logs in at boot.
require_automatic() {
  local target={target.name} settings
  settings=$(iscsiadm -m node -T "$target" -p "$1" | grep -E '^node\.(conn\[0\]\.)?startup = ') ||
    problem "the node has no record of $target at $1" "노드에 $1 주소의 $target 레코드가 없습니다"
  grep -q 'startup = automatic$' <<<"$settings" || report "the record for $1 has" "$1 주소의 레코드 설정" "$settings"
}
