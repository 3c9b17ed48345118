# Prints the last line for this case, with single spaces and short node names.
prediction() {
  sed 's/\.example\.com//g; s/\r//' /root/scores | awk -v wanted="$1" '$1 == wanted { $1 = $1; line = $0 } END { print line }'
}
