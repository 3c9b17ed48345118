# all nodes but the one of the first site go into standby
fails() { crm_mon -1 --include=none,failures | grep -c '^ *\* '; }
last=$(crm_resource --resource website --locate --quiet)
[ -n "$last" ] || problem "the resource website is not running" "website 리소스가 실행 중이 아닙니다"
last_call() {
  cibadmin --query --xpath "//node_state[@uname='$last']//lrm_rsc_op[@id='website_last_0']" | grep -o ' call-id="[0-9]*"'
}
before=$(fails) call=$(last_call)
progress "putting all nodes except ${last%%.*} into standby" "${last%%.*} 이외의 노드를 standby로 바꾸는 중"
for node in {node1.hostname} {node2.hostname} {node3.hostname}; do
  [ "$node" = "$last" ] || crm_standby --node $node --lifetime reboot --update on
done
crm_resource --wait --timeout={pace.operation}
if curl -s --max-time 1 http://{vip.web_exercise}/ | grep -q 'Hello Pacemaker World'; then
  problem "the second address shows the page of the first site" "두 번째 주소에 첫 번째 사이트의 페이지가 나옵니다"
fi
[ "$(fails)" -le "$before" ] ||
  problem "a resource failed when only $last was left" "$last 노드만 남았을 때 리소스가 실패했습니다"
[ "$(last_call)" = "$call" ] || problem "the first site was interrupted on $last" "$last에서 첫 번째 사이트가 중단되었습니다"
