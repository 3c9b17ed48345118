# `chronyd -p` prints the configuration with its included files, but not the files of a `sourcedir`: chronyd(8).
configuration=$(chronyd -p -f {path.chrony_conf} 2>&1) ||
  problem "chronyd rejects its configuration: ${configuration##*$'\n'}" \
    "chronyd가 설정을 읽지 못합니다: ${configuration##*$'\n'}"
for directory in $(sed -n 's/^sourcedir //Ip' <<<"$configuration"); do
  configuration+=$'\n'$(grep -hs '' "$directory"/*.sources)
done
sources=$(grep -iE '^\s*(server|pool|peer)\s' <<<"$configuration") ||
  problem "the configuration has no server or pool line" "설정에 server나 pool 줄이 없습니다"
while read -r kind name options; do
  [ "$(timeout {pace.watchdog} getent ahosts "$name" | cut -d' ' -f1 | sort -u)" = {node4.internal} ] ||
    problem "the configuration has \`$kind $name${options:+ $options}\`" "설정에 있는 줄: \`$kind $name${options:+ $options}\`"
done <<<"$sources"
