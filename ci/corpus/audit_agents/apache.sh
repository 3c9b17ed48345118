# shellcheck shell=sh
# Apache with its pages on a shared disk.
PAGES=/var/www/html

prepare() {
    [ "$(hostname -s)" = node1 ] || return 0
    mkdir /run/pages
    echo started >/run/pages/state
    mkfs.ext4 -q -F -d /run/pages /dev/sdb 32M
}

configure() {
    create volume ocf:heartbeat:Filesystem device=/dev/sdb directory=$PAGES fstype=ext4 op monitor interval=4s
    create_address
    create web ocf:heartbeat:apache configfile=/etc/apache2/apache2.conf \
        statusurl=http://127.0.0.1/server-status op monitor interval=4s
    edit resource group add site volume address web
    edit constraint location add preference site node1.example.com 50
}

probe() { curl -fsSm 2 "http://$ADDRESS/state"; }
is_ready() { probe; }

edit_unknown_directive() { echo NoSuchDirective >>/etc/apache2/apache2.conf; }
edit_port_in_use() { echo 'Listen 22' >>/etc/apache2/ports.conf; }
edit_loopback_only() { echo 'Listen 127.0.0.1:80' >/etc/apache2/ports.conf; }
edit_mount_point_is_a_file() { rm -r $PAGES; touch $PAGES; }
edit_no_keepalive() { echo 'KeepAlive Off' >>/etc/apache2/apache2.conf; }
