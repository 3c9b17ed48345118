pcs resource create dlm ocf:pacemaker:controld op monitor interval=30s on-fail=fence --disabled
pcs resource create lvmlockd ocf:heartbeat:lvmlockd op monitor interval=30s on-fail=fence --disabled
pcs resource group add locking dlm lvmlockd
pcs resource clone locking meta interleave=true
