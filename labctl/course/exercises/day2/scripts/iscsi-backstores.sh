# Fails with the names and files in the argument, an output of `targetcli ls backstores/fileio 1`. Needs report.sh.
report_backstores() {
  report "the backstores are" "백스토어" "$(sed -n 's/.*o- \([^ ]*\) .*\[\([^ ]*\) (.*/\1 (\2)/p' <<<"$1")"
}
