#!/bin/sh
# shellcheck disable=SC2005,SC2086,SC2154  # Pacemaker sets OCF_RESKEY_*; the disk is optional
# The OCF agent of a drill's service, drill_log.py, which lies next to it.
# https://github.com/ClusterLabs/OCF-spec/blob/master/ra/1.1/resource-agent-api.md
pidfile=/run/$OCF_RESOURCE_INSTANCE.pid
program=${0%/*}/drill_log.py

runs() {  # its file is there when it answers; the process may be another one's by now
    pid=$(cat "$pidfile" 2>/dev/null) && grep -qs drill_log.py "/proc/$pid/cmdline"
}

case $1 in
start)
    runs && exit 0
    rm -f "$pidfile"
    # shellcheck disable=SC2086  # a lab without disks has none to name
    setsid python3 -IS "$program" serve "$pidfile" "$OCF_RESKEY_address" "$OCF_RESKEY_port" \
        "$OCF_RESKEY_drill" $OCF_RESKEY_disk </dev/null >>/run/labctl-drill.log 2>&1 &
    child=$!
    while kill -0 "$child" 2>/dev/null; do  # until Pacemaker's time-out ends us
        runs && exit 0
        sleep 0.1
    done
    echo "$(tail -n 1 /run/labctl-drill.log)" >&2
    exit 1 ;;
stop)
    runs || exit 0
    kill "$pid"
    while runs; do sleep 0.1; done
    rm -f "$pidfile"
    exit 0 ;;
monitor)
    runs && exit 0
    exit 7 ;;
validate-all)
    exit 0 ;;
meta-data)
    cat <<END
<?xml version="1.0"?>
<resource-agent name="log" version="1.0">
<version>1.1</version>
<longdesc lang="en">Writes numbers to a shared disk for a drill of labctl.</longdesc>
<shortdesc lang="en">The service of a drill</shortdesc>
<parameters>
<parameter name="address" required="1"><content type="string"/></parameter>
<parameter name="port" required="1"><content type="integer"/></parameter>
<parameter name="drill" required="1"><content type="string"/></parameter>
<parameter name="disk"><content type="string" default=""/></parameter>
</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="60s"/>
<action name="monitor" timeout="20s" interval="5s"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
END
    exit 0 ;;
esac
exit 3
