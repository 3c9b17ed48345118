#!/bin/sh
# labctl-stub: tells the ocf:stub agents on this node to fail (docs/reference/import.md).
set -eu
faults=/var/lib/labctl-stub
actions="monitor start stop promote demote notify migrate_to migrate_from"

usage() {
    cat <<TEXT
Usage: labctl-stub fail RESOURCE [ACTION [EXIT_CODE]]
       labctl-stub hang RESOURCE [ACTION]
       labctl-stub heal [RESOURCE]
       labctl-stub list
ACTION: $actions (default: monitor)
A monitor fault ends when the resource is restarted; the others last until heal.
TEXT
    exit "$1"
}

refuse() { printf 'labctl-stub: %s\n' "$1" >&2; exit 2; }

check_name() {
    case $1 in '' | .* | */* | *[\'\"]*) refuse "not a resource name: $1" ;; esac
}

tell() {
    check_name "$1"
    case $2 in *' '*) usage 2 >&2 ;; esac
    case " $actions " in *" $2 "*) ;; *) usage 2 >&2 ;; esac
    stubs="@provider='stub' or @template=//template[@provider='stub']/@id"
    status=0
    cibadmin --query --xpath="//primitive[@id='$1'][$stubs]" >/dev/null 2>&1 || status=$?
    # CRM_EX_NOSUCH. Other errors mean that Pacemaker is not running here, which is no obstacle.
    [ $status != 105 ] || refuse "$1 is not a primitive resource with a stub agent"
    mkdir -p "$faults/$1"
    echo "$3" >"$faults/$1/$2"
}

case ${1:-}:$# in
    fail:[234])
        case ${4:-1} in [1-9] | [1-9][0-9] | 1[0-9][0-9]) ;; *) refuse "EXIT_CODE must be 1 to 199" ;; esac
        tell "$2" "${3:-monitor}" "${4:-1}" ;;
    hang:[23]) tell "$2" "${3:-monitor}" hang ;;
    heal:1) rm -rf "$faults" ;;
    heal:2) check_name "$2"; rm -rf "${faults:?}/$2" ;;
    list:1)
        for file in "$faults"/*/*; do
            [ -e "$file" ] || continue
            folder=${file%/*}
            echo "${folder##*/} ${file##*/} $(cat "$file")"
        done ;;
    -h:1 | --help:1) usage 0 ;;
    *) usage 2 >&2 ;;
esac
