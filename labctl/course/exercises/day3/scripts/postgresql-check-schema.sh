sql() { psql postgresql://course:course@{vip.mariadb}/course -At -c "$1"; }
owner=$(sql 'SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()') || exit
[ "$owner" = course ] || problem "the owner of the database is $owner" "데이터베이스의 소유자: $owner"
columns=$(sql "SELECT column_name, is_identity = 'YES' OR column_default LIKE 'nextval(%'
  FROM information_schema.columns WHERE table_name = 'visits'")
if ! grep -qx 'id|t' <<<"$columns"; then
  types=$(sql "SELECT column_name || ' ' || data_type FROM information_schema.columns WHERE table_name = 'visits'")
  problem "visits has no auto-increment column id; its columns are: $types" "visits에 자동 증가하는 id 열이 없습니다. 현재 열: $types"
fi
names=$(cut -d '|' -f 1 <<<"$columns" | xargs)
grep -q '^note|' <<<"$columns" || problem "visits has no column note, only: $names" "visits에 note 열이 없습니다. 현재 열: $names"
