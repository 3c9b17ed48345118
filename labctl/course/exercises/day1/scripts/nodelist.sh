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
require_full_name() {
  local names
  names=$(nodelist | cut -d' ' -f1 | xargs)
  [[ " $names " = *" $1 "* ]] ||
    problem "corosync.conf does not list $1; its nodes are: ${names:-none}" \
      "corosync.conf에 $1 노드가 없습니다. 현재 노드: ${names:-없음}"
}
