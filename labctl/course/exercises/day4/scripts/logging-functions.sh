# The kernel shortens a process's name to 15 characters.
pid_of() { pgrep --oldest --exact "$1"; }
# By its name: a link to the default file moves no log. The directory may be a link.
has_open() {
  find "/proc/$(pid_of "$1")/fd" -maxdepth 1 -lname "$(realpath -m "${2%/*}")/${2##*/}" 2>/dev/null | grep -q .
}
# Prints the log files that a daemon has open.
open_logs() { find "/proc/$(pid_of "$1")/fd" -maxdepth 1 -lname '*.log*' -printf '%l\n' 2>/dev/null | sort -u | xargs; }
# Prints a variable of the running Pacemaker.
in_force() { tr '\0' '\n' <"/proc/$(pid_of pacemakerd)/environ" | sed -n "s/^$1=//p"; }
# pacemaker_problem VARIABLE ENGLISH KOREAN: fails, and shows the variable's value in force and in the files.
pacemaker_problem() {
  local value lines file={path.sysconfig}/pacemaker
  value=$(in_force "$1")
  lines=$(grep -HsiE "^\s*(export\s+)?$1\b" /etc/default/pacemaker /etc/sysconfig/pacemaker | sed 's/:/: /')
  local english="$2: Pacemaker was started with $1=$value" korean="$3. Pacemaker가 시작될 때의 값: $1=$value"
  [ "$value" ] || english="$2: Pacemaker was started without $1" korean="$3. Pacemaker가 $1 없이 시작되었습니다"
  [ "$lines" ] || problem "$english, and $file does not set it" "$korean. $file 파일에 이 설정이 없습니다"
  [[ $lines = *"$file: "* ]] ||
    problem "$english; it reads $file, but the setting is in $lines" "$korean. Pacemaker는 $file 파일을 읽는데, 설정이 있는 곳은 $lines"
  problem "$english ($lines)" "$korean ($lines)"
}
setting() { corosync-cmapctl -g "logging.$1" 2>/dev/null | sed -n 's/.* = //p'; }
