# EL has no group shadow: the files have no permissions at all, and PAM's helper is setuid root.
chown root:root /etc/shadow /etc/gshadow /usr/sbin/unix_chkpwd
chmod 0000 /etc/shadow /etc/gshadow
chmod 4755 /usr/sbin/unix_chkpwd
