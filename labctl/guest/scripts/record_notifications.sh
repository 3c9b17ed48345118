#!/bin/sh
# Stands in for the agent of the same name, and logs its notifications: Pacemaker does not record their results.
agent=/usr/lib/ocf/resource.d/labctl/${0##*/}
log=/usr/lib/ocf/lib/labctl/notifications
export OCF_RESOURCE_PROVIDER=labctl
[ "$1" = notify ] || exec "$agent" "$@"
kind=${OCF_RESKEY_CRM_meta_notify_type-}-${OCF_RESKEY_CRM_meta_notify_operation-}
echo "$$ $kind" >>"$log"
"$agent" "$@"
code=$?
echo "$$ $kind $code" >>"$log"
exit "$code"
