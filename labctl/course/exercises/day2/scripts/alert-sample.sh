# Argument: an installed alert agent. Fails if it is no alert agent, or the sample of another one.
require_sample() {
  local sample name=${1##*/}
  [ -s "$1" ] || problem "$1 is empty" "$1 파일이 비어 있습니다"
  grep -qaE "CRM_alert_|/$name" "$1" ||
    problem "$1 is no alert agent; it begins with: $(head -c 80 "$1")" "$1 파일은 알림 에이전트가 아닙니다. 파일의 앞부분: $(head -c 80 "$1")"
  for sample in /usr/share/pacemaker/alerts/*; do
    [[ $sample = */"$name"* ]] || ! cmp -s "$sample" "$1" ||
      problem "$1 is a copy of $sample" "$1 파일은 $sample 파일의 복사본입니다"
  done
}
