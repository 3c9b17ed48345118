pcs resource create shared_lv ocf:heartbeat:LVM-activate vgname=vg_gfs2 lvname=lv_gfs2 \
  vg_access_mode=lvmlockd activation_mode=shared --disabled
pcs resource create shared_fs ocf:heartbeat:Filesystem device=/dev/vg_gfs2/lv_gfs2 directory=/gfs2-share \
  fstype=gfs2 options=noatime op monitor interval=10s on-fail=fence --disabled
pcs resource group add shared_vg shared_lv shared_fs
pcs resource clone shared_vg meta interleave=true
