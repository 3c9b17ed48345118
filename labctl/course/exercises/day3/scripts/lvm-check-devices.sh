# Arguments: disks. Fails unless LVM uses its devices file, and that lists each disk or one of its partitions.
# Debian 12 has lvmdevices(8) only as a subcommand of lvm. It fails if the file is disabled or missing.
[ "$(lvmconfig --typeconfig full devices/use_devicesfile)" = use_devicesfile=1 ] ||
  problem "the devices file is disabled (use_devicesfile)" "장치 파일이 꺼져 있습니다(use_devicesfile)"
entries=$(lvm lvmdevices) || problem "there is no devices file" "장치 파일이 없습니다"
listed=$(awk '$1 == "Device" { print $2 }' <<<"$entries" | xargs --no-run-if-empty realpath)
for disk; do
  lsblk --raw --noheadings --output PATH "$disk" | grep -qxF "$listed" ||
    problem "the devices file does not list $disk; it has: ${listed:-nothing}" \
      "장치 파일에 $disk 디스크가 없습니다. 현재 항목: ${listed:-없음}"
done
