# report ENGLISH KOREAN VALUES: fails with this label, followed by the values, which are given one on each line.
report() {
  local values
  values=$(sed 's/\s*$//; /^$/d' <<<"$3")
  values=${values//$'\n'/, }
  problem "$1: ${values:-none}" "$2: ${values:-없음}"
}
