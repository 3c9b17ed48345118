# Needs report.sh and iscsi-backstores.sh.
directory=/var/lib/iscsi_disks
for file in file-block.raw nfs-block.raw gfs2-block.raw; do
  size=$(stat -c %s $directory/$file) ||
    report "$file is missing; the files in $directory are" "$file 파일이 없습니다. $directory 안의 파일" "$(ls $directory)"
  [ "$size" = 2147483648 ] || problem "$file has $size bytes" "$file 파일의 크기는 ${size}바이트입니다"
done
stores=$(targetcli ls backstores/fileio 1)
names=$(grep -o -E 'o- (file|nfs|gfs2)-block\b' <<<"$stores" | cut -c 4- | sort | xargs)
[ "$names" = "file-block gfs2-block nfs-block" ] || report_backstores "$stores"
