# Arguments: a resource, and a command that succeeds if its service is running on this node.
compare() {
  local id=$1 chosen=no running=no
  shift
  [ "$(crm_resource --resource "$id" --locate --quiet)" != "$(crm_node --name)" ] || chosen=yes
  ! "$@" || running=yes
  [ $chosen != $running ] || return 0
  ! cibadmin --query --xpath "//clone//primitive[@id='$id']" >/dev/null 2>&1 ||
    problem "$id is cloned" "$id 리소스가 클론입니다"
  [ $running = yes ] ||
    problem "the cluster runs $id on this node, but its service is not running here" \
      "클러스터는 $id 리소스를 이 노드에서 실행하는데 서비스가 실행 중이 아닙니다"
  problem "the service of $id is running here, but the cluster runs $id on another node" \
    "클러스터는 $id 리소스를 다른 노드에서 실행하는데 이 노드에서도 서비스가 실행 중입니다"
}
compare web systemctl --quiet is-active {unit.web}
compare mail systemctl --quiet is-active {value.mail_server}
file=$(crm_resource --resource greeter --get-parameter file --quiet 2>/dev/null)
file=${file:-/run/greeter}
compare greeter test -e "$file"
[ ! -e "$file" ] || grep --quiet "$(hostname -s)" "$file" ||
  problem "$file does not contain the name of the node, but \"$(head -c 80 "$file")\"" \
    "$file 파일에 노드 이름이 없습니다. 파일의 내용: \"$(head -c 80 "$file")\""
