# Debian's side of images/common/finish.
# Debian's default site answers on port 80 as soon as Apache starts; that is what the course wants.

# Every service has a unit. With its init script there, `systemctl enable` of corosync reloads systemd three times
# on every node, runs Perl for it, and says so; Red Hat's family has no such scripts. update-rc.d(8).
for script in /etc/init.d/*; do
    name=${script##*/}
    [ ! -e "/lib/systemd/system/$name.service" ] || rm -f "$script" /etc/rc?.d/???"$name"
done

# A new certificate database gets the owner of this directory (corosync-qnetd-certutil), and the daemon must read it.
install -d -o coroqnetd -g coroqnetd -m 0770 /etc/corosync/qnetd

# hacluster owns its home on Red Hat and SUSE, and `crm cluster join` creates .ssh there as that user.
chown hacluster:haclient /var/lib/pacemaker

# Postfix's package has taken these from the name of the building host. Their defaults follow the node's name.
[ ! -e /etc/postfix/main.cf ] || sed -i '/^my\(hostname\|destination\|origin\) *=/d' /etc/postfix/main.cf
rm -f /etc/mailname

# A container cannot read the kernel's log. Virtual machines load the module in rsyslog.d/kernel.conf.
sed -i '/^module(load="imklog")/d' /etc/rsyslog.conf
sed -i 's,^/var/log/syslog$,&\n/var/log/messages,' /etc/logrotate.d/rsyslog

# Red Hat's family can have Pacemaker and Pacemaker Remote side by side, but Debian's packages conflict. They share
# no file, so the daemon and its unit are unpacked without dpkg. If an update has replaced the installed version in
# the mirror, the current one serves, provided that it links with the installed libraries.
(
    cd "$(mktemp -d)" || exit
    [ ! -d /var/cache/labctl/lists ] || cp -aT /var/cache/labctl/lists /var/lib/apt/lists
    apt-get update -qq -o Acquire::Languages=none
    download() { apt-get download -qq -o APT::Sandbox::User=root "$1"; }
    download "pacemaker-remote=$(dpkg-query -W -f '${Version}' pacemaker)" || download pacemaker-remote
    dpkg-deb --fsys-tarfile pacemaker-remote_*.deb > files.tar
    tar -xf files.tar -C / --keep-directory-symlink --exclude=./etc --exclude='changelog*'
    apt-get clean
    rm -rf /var/lib/apt/lists/*
)
LD_BIND_NOW=1 pacemaker-remoted --version > /dev/null || {
    echo "labctl: pacemaker-remoted does not fit the installed Pacemaker; run labctl build --force" >&2
    exit 1
}
