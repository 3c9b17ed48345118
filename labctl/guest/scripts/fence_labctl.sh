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
<parameter name="power_wait" unique="0" required="0"><content type="second" default="0"/>
<shortdesc lang="en">Seconds to wait after each switch</shortdesc></parameter>
<parameter name="wait" unique="0" required="0"><content type="second" default="0"/>
<shortdesc lang="en">Seconds to wait before the result of fencing is reported</shortdesc></parameter>
<parameter name="stands_for" unique="0" required="0"><content type="select" default="power">
<option value="power"/><option value="fabric"/><option value="sbd"/><option value="watchdog"/>
<option value="kdump"/><option value="none"/><option value="manual"/><option value="in-band"/></content>
<shortdesc lang="en">The way of fencing to imitate</shortdesc></parameter>
<parameter name="device" unique="0" required="0"><content type="string"/>
<shortdesc lang="en">Id of this device, so that labctl-stub can make it fail</shortdesc></parameter>
</parameters>
<actions>
<action name="on" automatic="0"/><action name="off"/><action name="reboot"/><action name="status"/>
<action name="list"/><action name="monitor"/><action name="metadata"/><action name="validate-all"/>
</actions>
</resource-agent>
XML
}

ipmi() { # ACTION, for the BMC at $address and $port
    { cat "$login"; printf 'ip=%s\nipport=%s\naction=%s\npower_wait=%s\n' "$address" "$port" "$1" "$power_wait"; } |
        fence_ipmilan
}

refuse() { echo "fence_labctl: $1" >&2; exit 1; }

# labctl-stub keeps a device's faults in the CIB, because any node may use the device.
obey() {
    [ -n "$device" ] || return 0
    pair="//primitive[@id='$device']/meta_attributes/nvpair[@name='labctl-fail-$1']"
    case $(cibadmin --query --xpath="$pair" 2>/dev/null) in
        *'value="hang"'*) exec sleep infinity ;;
        *value=*) refuse "told to fail by labctl-stub" ;;
    esac
}

find_bmc() {
    target=$(printf %s "${plug:-$nodename}" | tr '[:upper:]' '[:lower:]')
    while read -r name address port; do
        [ "$(printf %s "$name" | tr '[:upper:]' '[:lower:]')" != "$target" ] || return 0
    done <"$table"
    refuse "the lab has no node $target"
}

# The methods are those of labctl/pacemaker/fence_methods.py.
fence() {
    sleep "$delay"
    case $method in
        kdump) sleep "$wait"; refuse "no message from a crash kernel within $wait s" ;;
        manual) exec sleep infinity ;;
        none) ;;
        fabric) ipmi off || exit ;;
        # The node stays off during the wait, because it must not join before its fencing has ended.
        sbd | watchdog) ipmi off && sleep "$wait" && { [ "$action" = off ] || ipmi on; }; exit ;;
        in-band) ipmi status >/dev/null || refuse "$target does not answer"; ipmi "$action" || exit ;;
        *) ipmi "$action" || exit ;;
    esac
    sleep "$wait"
}

action=reboot plug='' nodename='' delay=0 wait=0 power_wait=0 method=power device=''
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
            wait=*) wait=${line#*=} ;;
            power_wait=*) power_wait=${line#*=} ;;
            stands_for=*) method=${line#*=} ;;
            device=*) device=${line#*=} ;;
        esac
    done
fi

case $action in
    metadata) metadata ;;
    validate-all) ;;
    list) cut -d ' ' -f 1 "$table" ;;
    monitor)
        obey monitor
        while read -r _ address port; do ipmi monitor && exit 0; done <"$table"
        exit 1 ;;
    off | reboot) obey off; find_bmc; fence ;;
    on) obey on; find_bmc; case $method in power | in-band) ipmi on ;; esac ;;
    *) find_bmc; ipmi "$action" ;;
esac
