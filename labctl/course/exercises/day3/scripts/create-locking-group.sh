pcs resource create dlm ocf:pacemaker:controld op monitor interval=30s on-fail=fence --no-default-ops \
  --disabled
pcs resource group add locking dlm
