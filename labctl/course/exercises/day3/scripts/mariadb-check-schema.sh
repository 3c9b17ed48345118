sql() { mariadb --connect-timeout={pace.watchdog} -h {vip.mariadb} -ucourse -pcourse -N -e "$1" course; }
columns=$(sql 'DESCRIBE visits') || exit
grep -qiP '^id\t.*auto_increment' <<<"$columns" || problem "id is not auto-increment" "id 열이 자동 증가가 아닙니다"
names=$(cut -f 1 <<<"$columns" | xargs)
grep -qiP '^note\t' <<<"$columns" || problem "visits has no column note, only: $names" "visits에 note 열이 없습니다. 현재 열: $names"
account=$(sql 'SELECT CURRENT_USER()')
[ "$account" = 'course@%' ] || problem "node4 logs in as $account, not as course@%" "node4가 course@%가 아니라 $account 계정으로 로그인합니다"
sql 'SHOW GRANTS' | grep -qE '^GRANT ALL PRIVILEGES ON (\*|.course.)\.\* ' ||
  problem "course does not have all privileges on the database" "course 사용자에게 데이터베이스의 모든 권한이 없습니다"
