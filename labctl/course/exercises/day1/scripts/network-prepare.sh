mkdir -p /etc/systemd/system/NetworkManager.service.d /etc/NetworkManager/conf.d
cat <<'EOF' >/etc/systemd/system/labctl-bare-links.service
[Unit]
Description=Interfaces without addresses, for an exercise
DefaultDependencies=no
Before=NetworkManager.service network-pre.target
[Service]
Type=oneshot
ExecStart=-/bin/sh -c 'for i in {interface.internal} {interface.storage}; do ip address flush dev $i; done'
[Install]
WantedBy=multi-user.target
EOF
# Where /sys may be written NetworkManager waits for udev, which a container lacks.
! systemd-detect-virt --quiet --container || printf '[Service]\nReadOnlyPaths=/sys\n' >/etc/systemd/system/NetworkManager.service.d/labctl.conf
printf '[main]\nno-auto-default=*\ndns=none\nplugins=keyfile\n' >/etc/NetworkManager/conf.d/labctl.conf
systemctl daemon-reload
systemctl enable --now labctl-bare-links.service {unit.network_manager}
# A virtual machine has profiles of labctl's own for these interfaces; only the learner's are to count.
for i in {interface.internal} {interface.storage}; do
  [ -e /etc/NetworkManager/system-connections/$i.nmconnection ] || continue
  rm /etc/NetworkManager/system-connections/$i.nmconnection
  systemctl restart {unit.network_manager} labctl-bare-links.service
done
