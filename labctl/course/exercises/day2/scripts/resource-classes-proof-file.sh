agent() {
  OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=proof OCF_RESKEY_CRM_meta_on_node=$(uname -n) \
    /usr/lib/ocf/resource.d/course/greeter "$1" >/dev/null
}
# Starts and stops the agent, which must keep the node's name in this file meanwhile.
greets() {
  local written
  agent start
  written=$(cat "$1" 2>&1)
  agent stop
  [[ $written == *$(hostname -s)* ]] ||
    problem "after the start, $1 does not contain the name of the node (seen: ${written:-an empty file})" \
      "start 후에 $1 파일에 노드 이름이 없습니다(확인한 내용: ${written:-빈 파일})"
}
OCF_RESKEY_file=/run/greeter-proof greets /run/greeter-proof
# Where the default file exists, it belongs to the cluster's resource.
[ -e /run/greeter ] || greets /run/greeter
