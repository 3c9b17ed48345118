# Argument: a user. Fails unless this user sees as many entries of the CIB as root does.
visible=$(runuser -u "$1" -- cibadmin --query | grep -c ' id="')
total=$(cibadmin --query | grep -c ' id="')
[ "$visible" != "$total" ] || exit 0
id "$1" || problem "there is no user $1" "$1 사용자가 없습니다"
problem "$1 can read $visible of the $total entries of the CIB" "$1 사용자가 CIB 항목 ${total}개 중 ${visible}개를 읽을 수 있습니다"
