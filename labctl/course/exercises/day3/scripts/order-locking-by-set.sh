pcs constraint delete locks-first
pcs constraint order set locking-clone shared_vg-clone
crm_resource --wait
