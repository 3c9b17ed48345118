# The kernel shortens a process's name to 15 characters.
pid_of() { pgrep --oldest --exact "$1"; }
has_open() { find -L "/proc/$(pid_of "$1")/fd" -maxdepth 1 -samefile "$2" 2>/dev/null | grep -q .; }
setting() { corosync-cmapctl -g "logging.$1" 2>/dev/null | sed -n 's/.* = //p'; }
