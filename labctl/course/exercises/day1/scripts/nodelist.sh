# Prints "NAME ID" for each node of corosync.conf, in the order of the file.
nodelist() {
  awk -F '[[:space:]]*:[[:space:]]*' '
    { gsub(/^[[:space:]]+|[[:space:]]+$/, "") }
    /^node[[:space:]]*[{]/ { inside = 1 }
    inside && $1 == "name" { name = $2 }
    inside && $1 == "nodeid" { id = $2 }
    inside && /^[}]/ { print name, id; inside = 0 }
  ' /etc/corosync/corosync.conf
}
