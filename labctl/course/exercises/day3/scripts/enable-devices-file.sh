sed -i 's/^[#[:space:]]*use_devicesfile *=.*/\tuse_devicesfile = 1/' /etc/lvm/lvm.conf
