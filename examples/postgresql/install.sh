#!/bin/sh
# Installs PostgreSQL under Pacemaker with PAF (pgsqlms), in the lab that LABCTL_LAB names.
set -eu
cd "$(dirname "$0")"
for node in db1 db2 db3; do
    labctl cp shop.sh "$node:/usr/local/bin/shop"
    labctl exec "$node" -- shop configure
done
labctl exec db1 -- shop create-primary
labctl exec db2 -- shop create-standby
labctl exec db3 -- shop create-standby
labctl exec db1 -- shop create-resources
labctl wait resource vip
labctl exec db2 -- shop await-score
labctl exec db3 -- shop await-score
labctl exec --all -- sync
