# Needs logging-functions.sh.
# Only the DC's scheduler has anything to log, so the other nodes are judged by what their daemons were given.
if keys=$(corosync-cmapctl logging | grep -E '\.debug \(str\) = (on|trace)$|_priority \(str\) = debug$'); then
  problem "Corosync writes debug messages: ${keys// (str)/}" "Corosync가 디버그 메시지를 기록합니다: ${keys// (str)/}"
fi
given=$(in_force PCMK_debug)
if [[ ${given,,} =~ ^(1|y|yes|on|true)$ ]]; then
  pacemaker_problem PCMK_debug "all of Pacemaker's daemons write debug messages" "Pacemaker의 모든 데몬이 디버그 메시지를 기록합니다"
fi
[[ $given == *pacemaker-schedulerd* ]] ||
  pacemaker_problem PCMK_debug "the running scheduler writes no debug messages" "실행 중인 스케줄러가 디버그 메시지를 기록하지 않습니다"
if [[ $given =~ pacemakerd|pacemaker-(attrd|based|controld|execd|fenced) ]]; then
  pacemaker_problem PCMK_debug "${BASH_REMATCH[0]} also writes debug messages" "${BASH_REMATCH[0]} 데몬도 디버그 메시지를 기록합니다"
fi
[ "$(crmadmin --dc_lookup --quiet)" = "$(crm_node --name)" ] && [ -s /var/log/ha/pacemaker.log ] || exit 0
grep -qaE "\[$(pgrep --oldest --exact pacemaker-sched)\] .*debug:" /var/log/ha/pacemaker.log ||
  problem "the DC's detail log has no debug message of the scheduler" "DC의 상세 로그에 스케줄러의 디버그 메시지가 없습니다"
