# Prints the last line for this case as "1 A=node3 B=node4", whatever its punctuation, letter case and order.
prediction() {
  sed 's/.*/\L&/; s/\.example\.com//g; s/\s*=\s*/=/g; s/[^a-z0-9=]/ /g' /root/scores | awk -v wanted="$1" '
    $1 == wanted {
      a = b = ""
      for (i = 2; i <= NF; i++) {
        if ($i ~ /^a=/) a = substr($i, 3)
        if ($i ~ /^b=/) b = substr($i, 3)
      }
      line = $1 " A=" a " B=" b
    }
    END { print line }'
}
