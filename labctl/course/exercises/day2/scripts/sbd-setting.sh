# Prints a setting of sbd. systemd reads the file (EnvironmentFile=): white space is free, and the last line counts.
setting() { sed -n "s/^\s*$1\s*=//p" {path.sysconfig}/sbd | tail -n 1 | tr -d "[:space:]\"'"; }
# Prints a duration in seconds. sbd and Pacemaker accept the same units (crm_get_msec()).
seconds() {
  [[ ${1,,} =~ ^([0-9]+)\ *([a-z]*)$ ]] || return
  local number=$((10#${BASH_REMATCH[1]}))
  case ${BASH_REMATCH[2]} in
    '' | s*) echo $number ;;
    ms*) echo $((number / 1000)) ;;
    m*) echo $((number * 60)) ;;
    h*) echo $((number * 3600)) ;;
  esac
}
