# Arguments: a fence device, and a disk. Fails unless the device's option `devices` is this disk, by any of its names.
given=$(crm_resource --resource "$1" --get-parameter devices 2>/dev/null)
[ -b "$given" ] && [ "$(mountpoint -x "$given")" = "$(mountpoint -x "$2")" ] ||
  problem "$1 has devices=$given, which is not $2 here" "$1 장치의 devices=$given 값이 이 노드에서 $2 디스크가 아닙니다"
