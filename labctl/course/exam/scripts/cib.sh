# attribute NAME XPATH: prints this attribute of each matching element of the CIB.
attribute() {
  cibadmin --query --no-children --xpath "$2" 2>/dev/null | sed -n "s/.* $1=\"\([^\"]*\)\".*/\1/p"
}
# agent_of RESOURCE: prints the type of its agent, which may come from a template.
agent_of() {
  crm_resource --resource "$1" --query-xml 2>/dev/null | sed -n 's/.*<primitive.* type="\([^"]*\)".*/\1/p' | head -n 1
}
# named ACTUAL EXPECTED
named() { [ "$1" = "$2" ] || problem "the name is $1, not $2" "이름: $1 (필요한 값: $2)"; }
# parameter RESOURCE NAME EXPECTED
parameter() {
  given=$(crm_resource --resource "$1" --get-parameter "$2" 2>/dev/null)
  [ "${given%/}" = "$3" ] || problem "$1 has $2=$given, not $3" "$1 리소스의 $2 값: $given (필요한 값: $3)"
}
