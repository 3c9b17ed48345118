# Leaves a little less than the limit free, and then a little more.
node=$(crm_node --name) filler=/srv/spool/proof-of-labctl
# Attributes are counted, because the health of node3 is red for another reason, too.
reds() {
  cibadmin --query --xpath "//*[@uname='$node']//nvpair[starts-with(@name, '#health')]" | grep -ciE ' value="(red|-[^"]*)"'
}
leave() { fallocate --length "$(($(df --output=avail --block-size=1M /srv/spool | tail -n 1) - $1))M" $filler; }
# A check of its own covers the interval of SysInfo.
if crm_mon --output-as=xml | grep -q ':SysInfo"'; then limit={pace.operation}; else limit=$((10 + {pace.grace})); fi
within() { local end=$((SECONDS + limit)); until test "$(reds)" "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 1; done; }
before=$(reds)
progress "filling /srv/spool on $node" "$node 노드의 /srv/spool 채우는 중"
leave 14 || exit
within -gt "$before" ||
  problem "$node is not red after $limit s with 14 MB free" "남은 공간이 14 MB인데 $limit초가 지나도 $node 노드가 red가 아닙니다"
progress "freeing space on $node" "$node 노드의 공간 확보 중"
truncate --size=-4M $filler
if ! within -le "$before"; then
  # Until the next measurement, all nodes would stay red, and all services stopped.
  rm $filler
  within -le "$before"
  problem "$node is still red after $limit s with 18 MB free" "남은 공간이 18 MB인데 $limit초가 지나도 $node 노드가 red입니다"
fi
rm $filler
