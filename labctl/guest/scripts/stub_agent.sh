# shellcheck shell=sh
# The body of every ocf:stub agent (docs/reference/import.md). The agent sets AGENT and PARAMETERS, then sources this.
# A running instance is an idle process, and a file with its role and process id.
# Exit codes and actions: OCF Resource Agent API 1.1.

id=${OCF_RESOURCE_INSTANCE:-$AGENT}
resource=${id%:*}
state=/run/labctl-stub/$id
faults=/var/lib/labctl-stub/$resource
node=${OCF_RESKEY_CRM_meta_on_node:-}
action=${1:-}

meta_data() {
    printf '<?xml version="1.0"?>\n<resource-agent name="%s" version="1.0">\n<version>1.1</version>\n' "$AGENT"
    echo '<longdesc lang="en">Stands in for a production agent. labctl-stub makes it fail.</longdesc>'
    echo '<shortdesc lang="en">Stub agent</shortdesc><parameters>'
    for name in $PARAMETERS; do
        printf '<parameter name="%s"><longdesc lang="en">Ignored.</longdesc>' "$name"
        echo '<shortdesc lang="en">Ignored</shortdesc><content type="string"/></parameter>'
    done
    echo '</parameters><actions>'
    for name in start stop promote demote notify migrate_to migrate_from validate-all meta-data; do
        printf '<action name="%s" timeout="20s"/>\n' "$name"
    done
    echo '<action name="monitor" timeout="20s" interval="10s"/></actions></resource-agent>'
}

# Sets attribute and value to the node attribute that the real agent maintains while it runs.
own_attribute() {
    attribute='' value=1
    case ${OCF_RESKEY_CRM_meta_promoted_max:-0}$AGENT in
        [1-9]*) attribute=master-$resource ;;
        0ping | 0pingd)
            attribute=${OCF_RESKEY_name:-pingd}
            hosts=$(echo "${OCF_RESKEY_host_list:-one}" | wc -w)
            case ${OCF_RESKEY_multiplier:-x} in
                *[!0-9]* | 0*) value=$hosts ;;
                *) value=$((hosts * OCF_RESKEY_multiplier)) ;;
            esac ;;
        0ethmonitor) attribute=${OCF_RESKEY_name:-ethmonitor-${OCF_RESKEY_interface:-}} ;;
        0attribute) attribute=${OCF_RESKEY_name:-opa-$id} value=${OCF_RESKEY_active_value:-1} ;;
    esac
    [ -n "$attribute" ] && [ -n "$node" ]
}

# A value from the imported cluster, or from the user, takes precedence.
announce() {
    own_attribute || return 0
    for lifetime in forever reboot; do
        crm_attribute --node="$node" --name="$attribute" --lifetime=$lifetime --query >/dev/null 2>&1 && return 0
    done
    crm_attribute --node="$node" --name="$attribute" --lifetime=reboot --update="$value" || :
}

is_alive() { [ -n "$pid" ] && [ -d "/proc/$pid" ]; }

become() {
    if ! is_alive; then
        setsid sleep infinity </dev/null >/dev/null 2>&1 &
        pid=$!
    fi
    mkdir -p "${state%/*}" && echo "$1 $pid" >"$state"
}

stop() {
    if is_alive; then kill "$pid"; fi
    if own_attribute; then
        crm_attribute --node="$node" --name="$attribute" --lifetime=reboot --delete >/dev/null 2>&1
    fi
    rm -f "$state"
    [ -z "$role" ] || rm -f "$faults/monitor" # a restart cures it
}

monitor() {
    [ -n "$role" ] || exit 7
    if [ -z "$pid" ]; then # `up` has placed it here
        become "$role" && announce
    elif ! is_alive; then
        echo "ocf-exit-reason:its process has ended" >&2
        exit 1
    fi
    [ "$role" = started ] || exit 8
}

obey() {
    [ -e "$faults/$1" ] || return 0
    read -r result <"$faults/$1"
    [ "$result" != hang ] || exec sleep infinity
    echo "ocf-exit-reason:told to fail by labctl-stub" >&2
    exit "$result"
}

role='' pid=''
[ ! -e "$state" ] || read -r role pid <"$state"
case $action in
    meta-data) meta_data ;;
    validate-all) ;;
    notify | reload | reload-agent) obey "$action" ;;
    start | migrate_from) obey "$action"; become "${role:-started}" && announce ;;
    stop | migrate_to) obey "$action"; stop ;;
    promote) obey promote; [ -n "$role" ] || exit 7; become promoted ;;
    demote) obey demote; [ -n "$role" ] || exit 7; become started ;;
    monitor | status) [ -z "$role" ] || obey monitor; monitor ;;
    # A recurring action of the real agent's own.
    *) [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] || exit 3; monitor ;;
esac
