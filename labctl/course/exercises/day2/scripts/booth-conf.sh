# The configuration may have any name (pcs booth --name). If there are several, the one with the ticket counts.
conf=$(grep -lsE '^\s*ticket\s*=\s*.?web\b' /etc/booth/booth.conf /etc/booth/*.conf | head -n 1)
conf=${conf:-$(ls /etc/booth/booth.conf /etc/booth/*.conf 2>/dev/null | head -n 1)}
# Prints a global setting, or one of the ticket web, as Booth reads it (src/config.c, read_config()): white space
# is free, a value may be quoted, and web inherits expire, but not acquire-after, from the ticket __defaults__.
setting() {
  awk -v wanted="$1" '
    /^[[:space:]]*(#|$)/ { next }
    {
      key = value = $0
      gsub(/^[[:space:]]+|[[:space:]]*=.*/, "", key)
      sub(/^[^=]*=[[:space:]]*/, "", value)
      sub(/[[:space:]]+$/, "", value)
      if (value ~ /^["\047]/) { split(value, parts, substr(value, 1, 1)); value = parts[2] }
    }
    key == "ticket" { ticket = value; if (ticket == "web" && wanted == "expire") found = inherited }
    key == wanted && ticket == "__defaults__" { inherited = value }
    key == wanted && (ticket == "web" || key == "authfile") { found = value }
    END { print found ~ /^[0-9]+ms$/ ? found / 1000 : found }
  ' "${conf:-/dev/null}"
}
# Prints when the ticket web expires, according to the Booth on this machine.
expiry() { booth list -c "$conf" | sed -n 's/^ticket: web, .*expires: \([-0-9]* [:0-9]*\).*/\1/p'; }
