# Needs report.sh.
# An entry's name is its id unless it has the attribute name: Pacemaker Explained, "ACL Targets and Groups".
called() { printf "(@name='%s' or not(@name) and @id='%s')" "$1" "$1"; }
query() { cibadmin --query --xpath "$1"; }
ids() { query "$1" | sed -n 's/.*<acl_\(role\|target\|group\).* id="\([^"]*\)".*/\2/p'; }
holders="self::acl_target and $(called rouser)"
for group in haclient $(id --groups --name rouser 2>/dev/null); do
  holders+=" or self::acl_group and $(called "$group")"
done
role="acl_role[@id='read-only']"
query "//acls[$role/acl_permission[@kind='read']]/*[$holders]/role[@id='read-only']" && exit
query /cib/configuration >/dev/null || exit
query "//$role" || report "the roles are" "역할" "$(ids //acl_role)"
query "//$role/acl_permission[@kind='read']" ||
  problem "the role read-only has no read permission" "read-only 역할에 읽기 권한이 없습니다"
report "the users and groups with the role read-only are" "read-only 역할이 있는 사용자와 그룹" \
  "$(ids "//acls/*[role[@id='read-only']]")"
