# A Linux virtual machine for labctl on macOS: docs/how-to/windows-macos.md.
#
#   limactl start --name ha-lab --mount-only "$PWD:w" lima.yaml
#   limactl shell ha-lab ./lab web --no-open
minimumLimaVersion: 2.0.0

# Without Lima's default mount of the home directory: root in a node is root in this machine.
base:
  - template:_images/debian-13

cpus: 4
memory: 4GiB
disk: 40GiB

containerd:
  system: false
  user: false

env:
  LABCTL_VENV: /opt/labctl  # faster than the shared directory

portForwards:
  - guestIP: 127.0.0.1
    hostIP: 127.0.0.1

message: |
  Run this in the clone, and open the address that it prints:
    limactl shell {{.Name}} ./lab web --no-open
