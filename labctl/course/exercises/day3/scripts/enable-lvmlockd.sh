sed -i -e 's/^[#[:space:]]*use_lvmlockd *=.*/\tuse_lvmlockd = 1/' \
  -e 's/^[#[:space:]]*use_devicesfile *=.*/\tuse_devicesfile = 0/' /etc/lvm/lvm.conf
