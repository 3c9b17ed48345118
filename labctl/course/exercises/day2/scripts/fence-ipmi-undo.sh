cibadmin --delete --xpath "//primitive[@id='labctl-proof']"
cibadmin --delete --xpath "//rsc_location[@id='labctl-proof-there']"
sshpass -p {password.root} ssh -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o ConnectTimeout={pace.grace} -o ServerAliveInterval={pace.watchdog} root@{node3.hostname} "pgrep -x -r T corosync && { pkill -KILL -x corosync; systemctl start pacemaker; }; rm -f /run/labctl-proof"
crm_resource --wait --timeout {pace.operation}
