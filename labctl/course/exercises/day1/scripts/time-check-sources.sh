# Sources are listed by their configured names (-N), with those that have no address (-a): chronyc(1). A pool has
# spare entries without an address even if its name resolves.
sources=$(chronyc -c -N sources -a) || problem "chronyd is not responding" "chronyd가 응답하지 않습니다"
[ "$sources" ] || problem "chronyd has no source" "chronyd에 소스가 없습니다"
for name in $(cut -d, -f3 <<<"$sources" | sort -u); do
  [ "$(timeout {pace.watchdog} getent ahosts "$name" | cut -d' ' -f1 | sort -u)" = {node4.internal} ] ||
    problem "chronyd also has the source $name" "chronyd에 $name 소스가 남아 있습니다"
done
