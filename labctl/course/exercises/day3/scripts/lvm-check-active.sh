# Arguments: a resource group, its volume, and its mount point. Prints 1 or 0 for each: whether it is active here.
here=$(crm_resource --resource "$1" --locate --quiet | grep -cx "$(hostname)") || true
active=$([ -b "$2" ] && echo 1 || echo 0)
mounted=$(mountpoint -q "$3" && echo 1 || echo 0)
echo "group $here, active $active, mounted $mounted"
