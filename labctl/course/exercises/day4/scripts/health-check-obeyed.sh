copy=$(mktemp); trap 'rm "$copy"' EXIT
# Whether the resource would run elsewhere, in a copy of the CIB in which its node is red.
leaves() {
  local node
  node=$(crm_resource --resource "$1" --locate --quiet) && [ "$node" ] || return
  cibadmin --query >"$copy"
  CIB_file=$copy crm_attribute --node "$node" --name '#health-try' --update red
  crm_simulate --xml-file "$copy" --simulate --output-as=xml |
    xmllint --xpath "//revised_cluster_status//resource[@id='$1']/node[@name!='$node']" - >/dev/null
}
if ! leaves web; then
  [ "$(crm_resource --resource web --locate --quiet)" ] || exit 1
  problem "web would stay on a node with red health" "노드의 상태가 red여도 web이 그 노드에 남습니다"
fi
# The check `hot` reports a db that is stopped.
[ "$(crm_resource --resource db --locate --quiet)" ] || exit 0
leaves db || problem "db would stay on a node with red health" "노드의 상태가 red여도 db가 그 노드에 남습니다"
