# served_from DIRECTORY URL: fails if Apache answers with a file from elsewhere, such as a copy on the node's own disk.
# A file's ETag ends with its modification time in microseconds (Apache's FileETag). Other answers are not judged.
served_from() {
  local time
  time=$(curl -fsI --max-time {pace.watchdog} "$2" | sed -nE 's/^etag:.*["-]([0-9a-f]{13})".*/\1/Ip')
  [ -z "$time" ] || find "$1/" -xdev -type f -printf '%T@\n' | tr -d . | grep -q "^$((16#$time))" ||
    problem "the server shows a file that is not on the shared disk ($1)" \
      "서버가 공유 디스크($1)에 없는 파일을 보여 줍니다"
}
