# on NODE COMMAND...: the node may go down at any moment, and its host key may be unknown.
on() {
  sshpass -p {password.root} ssh -n -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o LogLevel=ERROR -o ConnectTimeout={pace.grace} -o ServerAliveInterval={pace.grace} "$@"
}

# is_back NODE PACKAGE: whether the node has booted with the update, and has joined the cluster again.
is_back() {
  on "$1" "grep -qx 1.1 /run/$2/version && crm_mon --output-as=xml" |
    grep "<node name=\"$1" | grep 'online="true"' | grep 'pending="false"' >/dev/null
}
