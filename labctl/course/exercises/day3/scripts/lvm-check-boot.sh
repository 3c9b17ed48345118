# Arguments: volume groups with one volume each. Fails if LVM would activate one of them at boot.
# lvmautoactivation(7) has the ways to prevent that.
list=$(lvmconfig activation/auto_activation_volume_list 2>/dev/null) || list=
volumes=$(lvs --foreign --noheadings --binary --options vg_name,vg_autoactivation,autoactivation "$@" 2>/dev/null) || :
while read -r group flags; do
  [ "${flags// /}" = 11 ] || continue
  [[ -z $list || $list = *\"${group}[\"/]* ]] || continue
  problem "LVM activates $group at boot, without the cluster" \
    "부팅할 때 클러스터와 상관없이 LVM이 $group 볼륨 그룹을 활성화합니다"
done <<<"$volumes"
