# CentOS Stream 9's side of images/common/finish.

# A directory for further time sources, where Debian has it: the host's AppArmor profile for chronyd also applies
# in a container, and allows no other.
mkdir -p /etc/chrony/conf.d
grep -qx 'confdir /etc/chrony/conf.d' /etc/chrony.conf || echo 'confdir /etc/chrony/conf.d' >> /etc/chrony.conf

# sshd has no use for an RSA key (sshd_config.d/10-labctl.conf). /etc/sysconfig/sshd names this setting.
ln -sf /dev/null /etc/systemd/system/sshd-keygen@rsa.service

# In a virtual machine the root file system carries no SELinux labels.
[ ! -e /etc/selinux/config ] || sed -i 's/^SELINUX=.*/SELINUX=disabled/' /etc/selinux/config

add_dnf_plugin
