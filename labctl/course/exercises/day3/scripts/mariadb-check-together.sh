has=
disk=$(mountpoint -x {disk.sdb})
[ "$(findmnt -rno MAJ:MIN -T {path.mariadb_data})" = "$disk" ] && has="$has data"
for at in $(findmnt -rno MAJ:MIN,TARGET | sed -n "s/^$disk //p"); do
  [ "$at" = {path.mariadb_data} ] || has="$has sdb-at-$at"
done
ip -o -4 address | grep -qwF {vip.mariadb} && has="$has address"
ss -Hltn 'sport = :3306' | grep -q . && has="$has server"
if [ "$has" = " data address server" ]; then
  # From the server's own node, course is refused if the anonymous accounts exist, so root asks first.
  used=$(mariadb --connect-timeout={pace.watchdog} -N -e 'SELECT @@datadir' 2>/dev/null ||
    mariadb --connect-timeout={pace.watchdog} -h {vip.mariadb} -ucourse -pcourse -N -e 'SELECT @@datadir')
  [ -z "$used" ] || [ "$(findmnt -rno MAJ:MIN -T "$used")" = "$disk" ] ||
    problem "the server has its data in $used, which is not on sdb" "서버의 데이터가 sdb가 아닌 $used 디렉터리에 있습니다"
fi
echo "here:${has:- nothing}"
