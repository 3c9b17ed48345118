#!/bin/sh
# Fences any node of the lab: looks up the node's BMC, and calls fence_ipmilan.
# Options arrive on stdin as NAME=VALUE lines (fence-agents, doc/FenceAgentAPI.md).
table=/etc/labctl-bmcs # a line per node: NAME ADDRESS PORT
login=/etc/labctl-bmc-login

metadata() {
    cat <<'XML'
<?xml version="1.0"?>
<resource-agent name="fence_labctl" shortdesc="Fence agent for the BMCs of a lab">
<longdesc>Fences a node of the lab through its IPMI BMC.</longdesc>
<parameters>
<parameter name="action" unique="0" required="0"><content type="string" default="reboot"/>
<shortdesc lang="en">Fencing action</shortdesc></parameter>
<parameter name="plug" unique="0" required="0"><content type="string"/>
<shortdesc lang="en">Name of the node; set by Pacemaker</shortdesc></parameter>
<parameter name="delay" unique="0" required="0"><content type="second" default="0"/>
<shortdesc lang="en">Seconds to wait before fencing</shortdesc></parameter>
</parameters>
<actions>
<action name="on" automatic="0"/><action name="off"/><action name="reboot"/><action name="status"/>
<action name="list"/><action name="monitor"/><action name="metadata"/><action name="validate-all"/>
</actions>
</resource-agent>
XML
}

ipmi() {
    { cat "$login"; printf 'ip=%s\nipport=%s\naction=%s\ndelay=%s\n' "$1" "$2" "$action" "$delay"; } | fence_ipmilan
}

action=reboot plug='' nodename='' delay=0
if [ $# -gt 0 ]; then
    case $* in
        '-o metadata' | --action=metadata) action=metadata ;;
        *) echo "fence_labctl: use pcs stonith fence NODE" >&2; exit 1 ;;
    esac
else
    while read -r line || [ -n "$line" ]; do
        case $line in
            action=*) action=${line#*=} ;;
            plug=* | port=*) plug=${line#*=} ;;
            nodename=*) nodename=${line#*=} ;;
            delay=*) delay=${line#*=} ;;
        esac
    done
fi

case $action in
    metadata) metadata ;;
    validate-all) ;;
    list) cut -d ' ' -f 1 "$table" ;;
    monitor)
        while read -r _ address port; do ipmi "$address" "$port" && exit 0; done <"$table"
        exit 1 ;;
    *)
        target=$(printf %s "${plug:-$nodename}" | tr '[:upper:]' '[:lower:]')
        while read -r name address port; do
            [ "$(printf %s "$name" | tr '[:upper:]' '[:lower:]')" = "$target" ] || continue
            ipmi "$address" "$port"
            exit
        done <"$table"
        echo "fence_labctl: the lab has no node $target" >&2
        exit 1 ;;
esac
