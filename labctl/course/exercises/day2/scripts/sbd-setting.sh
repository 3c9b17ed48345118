# Prints a setting of sbd. systemd reads the file (EnvironmentFile=): white space is free, and the last line counts.
setting() { sed -n "s/^\s*$1\s*=//p" {path.sysconfig}/sbd | tail -n 1 | tr -d "[:space:]\"'"; }
