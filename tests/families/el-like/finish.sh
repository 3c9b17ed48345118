# Debian's names are removed, not aliased, so that code which relies on one fails.
rename_unit() {
    find /etc/systemd/system -lname "*/$1.service" -delete
    sed '/^Alias=/d' "/usr/lib/systemd/system/$1.service" > "/usr/lib/systemd/system/$2.service"
    rm "/usr/lib/systemd/system/$1.service"
    [ ! -d "/etc/systemd/system/$1.service.d" ] || mv "/etc/systemd/system/$1.service.d" "/etc/systemd/system/$2.service.d"
    sed -i "s/ $1.service/ $2.service/" /etc/systemd/system-preset/00-labctl.preset
    systemctl preset "$2.service"
}
rename_unit ssh sshd
rename_unit chrony chronyd
rename_unit apache2 httpd
rename_unit tomcat10 tomcat
rename_unit open-iscsi iscsi
rename_unit rtslib-fb-targetctl target

mv /etc/chrony/chrony.conf /etc/chrony.conf
mv /etc/chrony/conf.d /etc/chrony.d
sed -i 's|/etc/chrony/conf.d|/etc/chrony.d|' /etc/chrony.conf
sed -i '/^ExecStart=/s|$| -f /etc/chrony.conf|' /usr/lib/systemd/system/chronyd.service
mv /var/log/corosync /var/log/cluster
ln -s cluster /var/log/corosync # Debian's pcs writes this path into corosync.conf
ln -s default /etc/sysconfig
rm -rf /etc/debian_version /usr/share/bug

sed -i 's|secure_path=.*|secure_path=/sbin:/bin:/usr/sbin:/usr/bin|' /etc/sudoers

# EL has no group shadow: the files have no permissions at all, and PAM's helper is setuid root.
chown root:root /etc/shadow /etc/gshadow /usr/sbin/unix_chkpwd
chmod 0000 /etc/shadow /etc/gshadow
chmod 4755 /usr/sbin/unix_chkpwd
