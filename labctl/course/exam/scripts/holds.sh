# Arguments: `report` or `remove`, and an XPath of elements of the CIB.
# Finds their options that keep resources stopped or unmanaged. A set with a rule may not be in effect.
value="concat(' ', translate(@value, 'ADEFLNOPRSTUY', 'adeflnoprstuy'), ' ')"
holds="($2)/*[not(rule)]/nvpair[
  (@name='standby' or @name='maintenance' or @name='maintenance-mode' or @name='stop-all-resources')
    and contains(' true on yes y 1 ', $value)
  or @name='is-managed' and contains(' false off no n 0 ', $value)
  or @name='target-role' and $value=' stopped ']"
# Pacemaker 2.1.5 sends a line break as a backslash and an n (crm_xml_escape), which no XPath allows.
holds=${holds//$'\n'/ }
[ "$1" = report ] || exec cibadmin --delete-all --force --xpath "$holds"
first() { cibadmin --query --xpath "($holds)[1]$2" 2>/dev/null | sed -n "1s/.* $1=\"\([^\"]*\)\".*/\1/p"; }
name=$(first name)
[ "$name" ] || exit 0
owner=$(first uname /../..)
owner=${owner:-$(first id /../..)}
owner=${owner:-$(first id /..)}
problem "$owner has $name=$(first value)" "$owner 설정: $name=$(first value)"
