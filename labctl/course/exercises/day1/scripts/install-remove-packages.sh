# The dependencies stay, which keeps this step and the installation short. resource-agents is among them, so its
# guard for the host (agent-guard) stays in place.
if command -v dnf >/dev/null; then
  dnf remove --assumeyes --quiet --noautoremove --disablerepo='*' pcs pacemaker corosync
  # As on a new server. Resilient Storage has the cluster's packages, too, and CRB and EPEL cost dnf time and memory.
  mapfile -t extra < <(sed -nE 's/^\[(highavailability|resilientstorage|crb|epel.*)\]$/\1/p' /etc/yum.repos.d/*.repo)
  dnf config-manager --set-disabled "${extra[@]}"
else
  DEBIAN_FRONTEND=noninteractive apt-get purge --yes --quiet pcs pacemaker corosync
fi
