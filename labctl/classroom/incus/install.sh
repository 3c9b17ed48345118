#!/bin/sh
# Installs labctl in a new Debian instance, from the archive that image.py has unpacked in /opt/labctl.
set -eu
export DEBIAN_FRONTEND=noninteractive
cd /opt/labctl

# The network comes up some seconds after the instance has started.
tries=30
until apt-get -q -o APT::Update::Error-Mode=any update; do
    [ $((tries -= 1)) -gt 0 ] || exit 1
    sleep 2
done
packages=$(awk '$1 == "up" || $1 == "debian" { gsub(",", " ", $3); print $3 }' src/labctl/host/packages.txt)
# shellcheck disable=SC2086  # one word per package
apt-get -qy --no-install-recommends -o DPkg::Lock::Timeout=300 install ca-certificates python3-venv $packages
apt-get clean

python3 -m venv venv
venv/bin/pip install --disable-pip-version-check --no-cache-dir --no-input --requirement requirements.txt
echo /opt/labctl/src >"$(venv/bin/python -c 'import site; print(site.getsitepackages()[0])')/labctl.pth"
venv/bin/python -m compileall -q src
printf '#!/bin/sh\nexec /opt/labctl/venv/bin/python -P -m labctl "$@"\n' >/usr/local/bin/labctl
chmod 755 /usr/local/bin/labctl

# An upgrade in the middle of a lesson would take the labs' CPU time.
systemctl mask apt-daily.timer apt-daily-upgrade.timer
