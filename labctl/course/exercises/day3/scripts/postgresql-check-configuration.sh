# With the options of the running server, `postgres -C` prints the files that it uses.
mountpoint -q {path.postgresql_data} && pid=$(pgrep --oldest --exact 'postgres|postmaster') || exit 0
mapfile -d '' server <"/proc/$pid/cmdline"
cd /
for setting in config_file hba_file; do
  file=$(runuser -u {value.postgresql_user} -- "${server[@]}" -C $setting) || exit
  file=$(realpath "$file")
  [ "$(stat -c %d "$file")" = "$(stat -c %d {path.postgresql_data})" ] ||
    problem "the server reads $file, which is not on the shared disk" "서버가 공유 디스크에 없는 $file 파일을 읽습니다"
done
