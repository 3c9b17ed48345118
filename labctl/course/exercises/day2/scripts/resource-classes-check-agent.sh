names=$(crm_resource --show-metadata ocf:course:greeter | python3 -c '
import sys
from xml.etree import ElementTree as Tree
for parameter in Tree.parse(sys.stdin.buffer).iterfind("parameters/parameter"):
    print(parameter.get("name"))') && grep -qx file <<<"$names" && exit
agent=/usr/lib/ocf/resource.d/course/greeter
test -e $agent || problem "$agent does not exist" "$agent 파일이 없습니다"
test -x $agent || problem "$agent is not executable" "$agent 파일에 실행 권한이 없습니다"
if [ -z "$names" ]; then
  error=$(crm_resource --show-metadata ocf:course:greeter | xmllint --noout - 2>&1 | head -n 1)
  problem "Pacemaker gets no metadata with a parameter from the agent${error:+ (xmllint: $error)}" \
    "Pacemaker가 에이전트에서 매개변수가 있는 메타데이터를 받지 못합니다${error:+(xmllint: $error)}"
fi
problem "the metadata describes only these parameters: ${names//$'\n'/, }" "메타데이터에 있는 매개변수: ${names//$'\n'/, }"
