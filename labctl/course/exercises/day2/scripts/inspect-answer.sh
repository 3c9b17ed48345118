# Prints the last answer of this name in lower case, without Korean words such as a unit or an ending, and without a full stop.
answer() { sed -n "s/^\s*$1\s*=//Ip" /root/answers.txt | tail -n 1 | LC_ALL=C tr -cd '[:graph:]' | sed 's/\.$//; s/.*/\L&/'; }
# wrong NAME PROGRAM: fails with the learner's answer, and never with the right one.
wrong() {
  local given
  given=$(answer "$1")
  [ "$given" ] || problem "there is no answer for $1" "$1 항목의 답이 없습니다"
  problem "the answer $1=$given differs from the output of $2" "$1=$given 답이 $2 명령의 출력과 다릅니다"
}
unknown() { problem "$1 does not show this value on node4" "node4에서 $1 명령의 출력에 이 값이 없습니다"; }
