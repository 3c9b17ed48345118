#!/bin/bash
# Stands in for the agent of the same name. It marks the processes that the agent starts (kill_service.py), and logs
# its notifications: Pacemaker does not record their results. dash would drop parameters with a hyphen in their name.
agent=(env -u SHLVL -u PWD -u _ OCF_RESOURCE_PROVIDER=labctl "/usr/lib/ocf/resource.d/labctl/${0##*/}")
log=/usr/lib/ocf/lib/labctl/notifications
[ ! -e /proc/self/coredump_filter ] || echo 0x133 >/proc/self/coredump_filter
echo 50001 >/proc/self/timerslack_ns
[ "$1" = notify ] || exec "${agent[@]}" "$@"
kind=${OCF_RESKEY_CRM_meta_notify_type-}-${OCF_RESKEY_CRM_meta_notify_operation-}
echo "$$ $kind" >>"$log"
"${agent[@]}" "$@"
code=$?
echo "$$ $kind $code" >>"$log"
exit "$code"
