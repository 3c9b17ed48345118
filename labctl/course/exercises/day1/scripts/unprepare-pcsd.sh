usermod -p '!' hacluster
systemctl disable --now {unit.pcsd}
# An emulated machine starts pcsd some time after its boot by this timer, enabled or not.
systemctl disable --now labctl-pcsd.timer 2>/dev/null || true
