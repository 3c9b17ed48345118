export CIB_file=/root/stonith_cfg
parameter() { crm_resource --resource fence-node4 --get-parameter "$1" --quiet 2>/dev/null; }
[ -e $CIB_file ] || problem "$CIB_file is missing" "$CIB_file 파일이 없습니다"
if ! crm_verify -x $CIB_file; then
  error=$(crm_verify -V -x $CIB_file 2>&1 | head -n 1)
  problem "crm_verify rejects the file: $error" "crm_verify가 파일에서 오류를 찾았습니다: $error"
fi
crm_resource --resource fence-node4 --query-xml | grep -q '<primitive.* type="fence_ipmilan"' ||  # with its template
  problem "the file has no device fence-node4 with the agent fence_ipmilan" \
    "파일에 fence_ipmilan 에이전트를 쓰는 fence-node4 장치가 없습니다"
# Either parameter names the nodes, in any letter case: Pacemaker Explained, "Special Options for Fencing Resources".
hosts="pcmk_host_list=$(parameter pcmk_host_list), pcmk_host_map=$(parameter pcmk_host_map)"
grep -qiwF {node4.hostname} <<<"$hosts" ||
  problem "fence-node4 lacks the full name of node4: $hosts" "fence-node4에 node4의 전체 이름이 없습니다: $hosts"
port=$(parameter ipport)
[ "$port" = {node4.bmc_port} ] ||
  problem "fence-node4 has ipport=${port:-623}, which is not the port of node4's BMC" \
    "fence-node4의 ipport=${port:-623} 값이 node4의 BMC 포트가 아닙니다"
# require VALUE OPTION OLD_NAME: fence agents still accept the former names of their options.
require() {
  local given
  given=$(parameter "$2")
  given=${given:-$(parameter "$3")}
  [ "$given" = "$1" ] || problem "fence-node4 has $2=$given, not $1" "fence-node4의 $2 값: $given (필요한 값: $1)"
}
require {bmc.address} ip ipaddr
require {bmc.user} username login
[ "$(parameter password_script)$(parameter passwd_script)" ] || require {bmc.password} password passwd
lanplus=$(parameter lanplus)
grep -qixE 'true|on|yes|1' <<<"$lanplus" ||
  problem "fence-node4 does not use lanplus (lanplus=$lanplus)" "fence-node4가 lanplus를 쓰지 않습니다(lanplus=$lanplus)"
crm_simulate -sL -x $CIB_file | grep -q 'fence-node4 allocation score on {node4.hostname}: -INFINITY' ||
  problem "no constraint in the file keeps fence-node4 away from node4" \
    "파일에 fence-node4가 node4에서 실행되지 않게 하는 제약 조건이 없습니다"
crm_attribute --type crm_config --name stonith-enabled --query --quiet --default true | grep -qixE 'true|on|yes|y|1' ||
  problem "fencing is disabled in the file (stonith-enabled)" "파일에서 펜싱이 꺼져 있습니다(stonith-enabled)"
