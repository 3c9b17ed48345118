# Debian 13 with EL's /etc/shadow, for the host VM's test of AppArmor's profile for unix_chkpwd. Like EL's, its PAM
# always calls that helper; the PAM of el-like does not.
name: el-pam
extends: debian13
title: Debian {release} with EL's shadow files
os_ids: []
