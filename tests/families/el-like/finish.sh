# Debian's names are removed, not aliased, so that code which relies on one fails.
units=/usr/lib/systemd/system

rename_unit() {
    find /etc/systemd/system -lname "*/$1.service" -delete
    sed '/^Alias=/d' "$units/$1.service" > "$units/$2.service"
    rm -f "$units/$1.service" "/etc/init.d/$1"
    [ ! -d "/etc/systemd/system/$1.service.d" ] || mv "/etc/systemd/system/$1.service.d" "/etc/systemd/system/$2.service.d"
    sed -i "s/ $1.service/ $2.service/" /etc/systemd/system-preset/00-labctl.preset
    systemctl preset "$2.service"
}

# The system
rename_unit ssh sshd
ln -sf bash /usr/bin/sh
ln -s default /etc/sysconfig
rm -rf /etc/debian_version /usr/share/bug
sed -i 's|secure_path=.*|secure_path=/sbin:/bin:/usr/sbin:/usr/bin|' /etc/sudoers
dpkg --purge drbd-utils libiscsi-bin qemu-block-extra qemu-system-common qemu-utils

# EL has no group shadow: the files have no permissions at all, and PAM's helper is setuid root.
chown root:root /etc/shadow /etc/gshadow /usr/sbin/unix_chkpwd
chmod 0000 /etc/shadow /etc/gshadow
chmod 4755 /usr/sbin/unix_chkpwd

rename_unit chrony chronyd
mv /etc/chrony/chrony.conf /etc/chrony.conf
mv /etc/default/chrony /etc/default/chronyd
sed -i -e '/^ExecStart=/s|$| -f /etc/chrony.conf|' -e 's|/etc/default/chrony|&d|' "$units/chronyd.service"

# The cluster
mv /var/log/corosync /var/log/cluster
ln -s cluster /var/log/corosync # Debian's pcs writes this path into corosync.conf
mv /usr/sbin/cibadmin /usr/libexec/el-like/
ln -s ../libexec/el-like/cibadmin-with-defaults /usr/sbin/cibadmin
for agent in anything IPaddr LVM iscsi mariadb; do rm "/usr/lib/ocf/resource.d/heartbeat/$agent"; done

# Storage. The iscsiadm of Debian 12 has /etc/iscsi compiled in.
rename_unit open-iscsi iscsi
rename_unit rtslib-fb-targetctl target
for records in ifaces nodes send_targets static; do
    mkdir -p "/var/lib/iscsi/$records"
    ln -s "/var/lib/iscsi/$records" /etc/iscsi/
done
sed -i 's/# use_devicesfile = 0/use_devicesfile = 1/' /etc/lvm/lvm.conf
grep -q "^\s*use_devicesfile = 1" /etc/lvm/lvm.conf
# vm/prepare.sh is that of CentOS, which cannot know how to keep Debian's kernel from building an initramfs.
echo 'export INITRD=No' >> /usr/lib/labctl/family.sh

# Apache
groupadd --system --gid 48 apache
useradd --system --uid 48 --gid apache --home-dir /usr/share/httpd --shell /usr/sbin/nologin apache
mv /usr/sbin/apache2 /usr/libexec/el-like/httpd
mv /etc/apache2/magic /etc/httpd/conf/
rm -r /etc/apache2 /var/log/apache2 /var/www/html/index.html /usr/sbin/a2* /usr/sbin/apache*ctl "$units"/apache* \
    /etc/init.d/apache* /etc/cron.daily/apache2 /etc/logrotate.d/apache2
install -d -m 0700 /var/log/httpd
ln -s /var/log/httpd /etc/httpd/logs
ln -s /run/httpd /etc/httpd/run
ln -s /usr/lib/apache2/modules /etc/httpd/modules
{
    for module in mpm_event access_compat alias auth_basic authn_core authn_file authz_core authz_host authz_user \
        autoindex dir env filter headers mime mime_magic negotiation rewrite setenvif status; do
        echo "LoadModule ${module}_module modules/mod_$module.so"
    done
} | install -D -m 0644 /dev/stdin /etc/httpd/conf.modules.d/00-base.conf

# MariaDB. The data directory is empty until the first start.
rm -r /etc/mysql /etc/init.d/mariadb /var/lib/mysql "$units"/mariadb@* "$units/mariadb.socket"
install -d -o mysql -g mysql -m 0755 /var/lib/mysql
install -d -o mysql -g mysql -m 0750 /var/log/mariadb

# PostgreSQL, without Debian's clusters and wrappers
rm -r /etc/postgresql /var/lib/postgresql /etc/init.d/postgresql "$units/postgresql@.service" "$units"/pg_* \
    /usr/lib/systemd/system-generators/postgresql-generator /usr/bin/pg_*cluster*
ln -sf /usr/lib/postgresql/15/bin/* /usr/bin/
install -d -o postgres -g postgres -m 0700 /var/lib/pgsql /var/lib/pgsql/data
usermod --home /var/lib/pgsql postgres
sed -i 's/^#logging_collector = off/logging_collector = on/' /usr/share/postgresql/15/postgresql.conf.sample

# Tomcat
rename_unit tomcat10 tomcat
mv /etc/tomcat10 /etc/tomcat
mv /var/lib/tomcat10 /var/lib/tomcat
ln -sfn /etc/tomcat /var/lib/tomcat/conf
sed -i -E -e '/^ExecStartPre=/d' -e 's#(/etc|/var/lib)/tomcat10#\1/tomcat#g' "$units/tomcat.service"
