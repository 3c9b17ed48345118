# Needs report.sh.
file=/root/stonith_cfg
query() { CIB_file=$file cibadmin --query --xpath "/cib/configuration$1"; }
devices="primitive[@id='fence-node1'] and primitive[@id='fence-node2'] and primitive[@id='fence-node3']"
if ! query "[count(nodes/node) >= 4]/resources[$devices]"; then
  [ -e $file ] || problem "$file is missing" "$file 파일이 없습니다"
  query "" || problem "cibadmin cannot read $file as a CIB" "cibadmin이 $file 파일을 CIB로 읽지 못합니다"
  query "[count(nodes/node) >= 4]" ||
    report "the nodes in the file are" "파일에 있는 노드" "$(query /nodes | sed -n 's/.*<node .*uname="\([^"]*\)".*/\1/p')"
  report "the resources in the file are" "파일에 있는 리소스" \
    "$(query /resources | sed -n 's/.*<\(primitive\|group\|clone\).* id="\([^"]*\)".*/\2/p')"
fi
scores=$(crm_simulate --show-scores --xml-file $file)
for node in {node1.hostname} {node2.hostname} {node3.hostname}; do
  device=fence-${node%%.*}
  grep -qF "$device allocation score on $node: -INFINITY" <<<"$scores" ||
    problem "the file lacks the constraint that keeps $device away from $node" \
      "$device 장치가 $node 노드에서 실행되지 않게 하는 제약 조건이 파일에 없습니다"
done
