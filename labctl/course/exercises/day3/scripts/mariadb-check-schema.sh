sql() { mariadb --connect-timeout={pace.watchdog} -h {vip.mariadb} -ucourse -pcourse -N -e "$1" course; }
columns=$(sql 'DESCRIBE visits') || exit
grep -qiP '^id\t.*auto_increment' <<<"$columns" ||
  problem "visits has no auto-increment column id; its columns are: $columns" "visits에 자동 증가하는 id 열이 없습니다. 현재 열: $columns"
names=$(cut -f 1 <<<"$columns" | xargs)
grep -qiP '^note\t' <<<"$columns" || problem "visits has no column note, only: $names" "visits에 note 열이 없습니다. 현재 열: $names"
account=$(sql 'SELECT CURRENT_USER()')
[ "$account" = 'course@%' ] || problem "node4 logs in as $account, not as course@%" "node4가 course@%가 아니라 $account 계정으로 로그인합니다"
grants=$(sql 'SHOW GRANTS' | sed 's/ IDENTIFIED .*//')
grep -qE '^GRANT ALL PRIVILEGES ON (\*|.course.)\.\* ' <<<"$grants" ||
  problem "course does not have all privileges on the database, only: $grants" \
    "course 사용자에게 데이터베이스의 모든 권한이 없습니다. 현재 권한: $grants"
