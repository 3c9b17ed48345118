# shellcheck disable=SC2034  # add-kernel reads it
units="NetworkManager.service qemu-guest-agent.service iscsid.socket iscsi.service"
