# Arguments: a resource and its agent. Prints the status of all resources if the cluster has this one.
status=$(crm_mon --output-as=xml --inactive --include=none,resources) || exit
agent=$(sed -n 's/.*<resource id="'"$1"'" resource_agent="\([^"]*\)".*/\1/p' <<<"$status" | head -n 1)
[ "$agent" ] || problem "the cluster has no resource $1" "클러스터에 $1 리소스가 없습니다"
[ "${agent%.service}" = "$2" ] || problem "$1 has the agent $agent" "$1 리소스의 에이전트: $agent"
echo "$status"
