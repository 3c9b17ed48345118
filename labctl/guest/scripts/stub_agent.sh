# shellcheck shell=sh
# The body of every ocf:stub agent (docs/reference/import.md). The agent sets AGENT and PARAMETERS, then sources this.
# A running instance is an idle process, and a file with its role and process id.
# Exit codes and actions: OCF Resource Agent API 1.1.

set -f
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

# For a resource whose parameters declare nothing, e.g. one that was created in the twin: sets attribute and
# value to the node attribute that the real agent maintains while it runs.
own_attribute() {
    attribute='' value=1
    case $AGENT in
        ping | pingd)
            attribute=${OCF_RESKEY_name:-pingd}
            hosts=$(echo "${OCF_RESKEY_host_list:-one}" | wc -w)
            case ${OCF_RESKEY_multiplier:-x} in
                *[!0-9]* | 0*) value=$hosts ;;
                *) value=$((hosts * OCF_RESKEY_multiplier)) ;;
            esac ;;
        ethmonitor) attribute=${OCF_RESKEY_name:-ethmonitor-${OCF_RESKEY_interface:-}} ;;
        attribute) attribute=${OCF_RESKEY_name:-opa-$id} value=${OCF_RESKEY_active_value:-1} ;;
    esac
    [ -n "$attribute" ] && [ -n "$node" ]
}

node_attribute() { # NAME LIFETIME OPTION
    crm_attribute --node="$node" --name="$1" --lifetime="$2" "$3" >/dev/null 2>&1
}

is_set() { node_attribute "$1" forever --query || node_attribute "$1" reboot --query; }

# A value from the imported cluster, or from the user, takes precedence.
announce() {
    own_attribute || return 0
    case $handled in *" $attribute "*) return 0 ;; esac # by maintain, whose update may not be in the CIB yet
    is_set "$attribute" || node_attribute "$attribute" reboot --update="$value" || :
}

# maintain STATE [missing]: sets the attributes that the parameters declare for this state, and deletes
# those of the other states. With "missing", it only adds what the node lacks.
maintain() {
    started=${OCF_RESKEY_labctl_started:-} promoted=${OCF_RESKEY_labctl_promoted:-}
    stopped=${OCF_RESKEY_labctl_stopped:-} handled=' '
    case $1 in started) wanted=$started ;; promoted) wanted="$promoted $started" ;; *) wanted=$stopped ;; esac
    [ -n "$node" ] || return 0
    for pair in $wanted - $started $promoted $stopped; do
        [ "$pair" != - ] || { wanted=''; continue; }
        name=${pair%%=*} lifetime=reboot
        case $handled in *" $name "*) continue ;; esac
        handled="$handled$name "
        if [ -n "${2:-}" ] && { [ -z "$wanted" ] || is_set "$name"; }; then continue; fi
        if node_attribute "$name" forever --query; then lifetime=forever; fi
        if [ -n "$wanted" ]; then
            node_attribute "$name" $lifetime --update="${pair#*=}"
        else
            node_attribute "$name" $lifetime --delete
        fi
    done
    return 0
}

fact() { # NAME: its value in the parameter labctl_promotion
    for pair in ${OCF_RESKEY_labctl_promotion:-started=5 promoted=10}; do
        [ "${pair%%=*}" != "$1" ] || echo "${pair#*=}"
    done
}

score_on() { crm_attribute --node="$1" --name="master-$id" --lifetime="$2" --quiet "$3" 2>/dev/null; }

# score EVENT: changes the promotion score as the audit assumes (diagnose/audit/simulation/attributes.py).
score() {
    [ "${OCF_RESKEY_CRM_meta_promoted_max:-0}" != 0 ] && [ -n "$node" ] && [ -n "$(fact started)" ] || return 0
    case " ${OCF_RESKEY_labctl_started:-} ${OCF_RESKEY_labctl_promoted:-}" in *" master-$resource="*) return 0 ;; esac
    new=$(fact "$1") deposed=/run/labctl-stub-deposed-$id
    case $1 in
        found | started)
            if [ -e "$deposed" ]; then
                [ "$(fact rejoins)" != no ] || return 0
                rm "$deposed"
                if [ -n "$(fact restarted)" ]; then score restarted; return; fi
                # With a replica's score it would be a tie, and could be promoted again.
                if [ -n "$(fact failed)" ] && ! has_primary; then
                    score_on "$node" reboot --update="$(fact failed)" || :
                    return
                fi
            fi
            current=$(score_on "$node" reboot --query || score_on "$node" forever --query)
            [ -z "$current" ] || [ "$1 $current" = "started $(fact stopped)" ] || return 0
            new=$(fact "${role:-started}") ;;
        promoted) [ "$OCF_RESKEY_CRM_meta_promoted_max" != 1 ] || reset_former_primaries ;;
        failed)
            [ "$role" = promoted ] || return 0
            : >"$deposed" ;;
        stopped) [ -n "$new" ] || score_on "$node" reboot --delete >/dev/null ;;
    esac
    [ "${new:-keep}" = keep ] || score_on "$node" reboot --update="$new" || :
}

# crm_resource appends the role to the node: "Master" in builds that are compatible with Pacemaker 2.0.
has_primary() { crm_resource --resource="$resource" --locate 2>/dev/null | grep -Eq ' (Promoted|Master)$'; }

# Gives a replica's score to the nodes that still have that of a primary, or of a failed one that may rejoin.
reset_former_primaries() {
    failed_score=$(fact failed)
    [ "$(fact rejoins)" != no ] || failed_score=''
    for other in $(crm_node --list | cut -d ' ' -f 2); do
        [ "$other" != "$node" ] || continue
        for lifetime in reboot forever; do
            case $(score_on "$other" $lifetime --query) in
                '') ;;
                "$new" | "$failed_score") score_on "$other" $lifetime --update="$(fact started)" ;;
            esac
        done
    done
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
    if own_attribute; then node_attribute "$attribute" reboot --delete; fi
    maintain stopped
    score stopped
    rm -f "$state"
    [ -z "$role" ] || rm -f "$faults/monitor" # a restart cures it
}

monitor() {
    [ -n "$role" ] || exit 7
    if [ -z "$pid" ]; then # `up` has placed it here
        become "$role" && maintain "$role" missing && announce && score found
    elif ! is_alive; then
        echo "ocf-exit-reason:its process has ended" >&2
        score failed
        exit 1
    fi
    [ "$role" = started ] || exit 8
}

obey() {
    [ -e "$faults/$1" ] || return 0
    read -r result <"$faults/$1"
    [ "$result" != hang ] || exec sleep infinity
    echo "ocf-exit-reason:told to fail by labctl-stub" >&2
    [ "$1" != monitor ] || score failed
    exit "$result"
}

role='' pid=''
[ ! -e "$state" ] || read -r role pid <"$state"
case $action in
    meta-data) meta_data ;;
    validate-all) ;;
    notify | reload | reload-agent) obey "$action" ;;
    start | migrate_from) obey "$action"; become "${role:-started}" && maintain "${role:-started}" && announce && score started ;;
    stop | migrate_to) obey "$action"; stop ;;
    promote) obey promote; [ -n "$role" ] || exit 7; become promoted && maintain promoted && score promoted ;;
    demote) obey demote; [ -n "$role" ] || exit 7; become started && maintain started ;;
    monitor | status) [ -z "$role" ] || obey monitor; monitor ;;
    # A recurring action of the real agent's own.
    *) [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] || exit 3; monitor ;;
esac
