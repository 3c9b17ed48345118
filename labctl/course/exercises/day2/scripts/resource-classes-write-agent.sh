mkdir -p /usr/lib/ocf/resource.d/course
cat >/usr/lib/ocf/resource.d/course/greeter <<'EOF'
#!/bin/sh
: ${OCF_FUNCTIONS_DIR=${OCF_ROOT}/lib/heartbeat}
. ${OCF_FUNCTIONS_DIR}/ocf-shellfuncs
file=${OCF_RESKEY_file:-/run/greeter}
case $1 in
meta-data)
  cat <<END
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="greeter" version="1.0">
<version>1.0</version>
<longdesc lang="en">Keeps a file with the name of the node.</longdesc>
<shortdesc lang="en">A greeting</shortdesc>
<parameters>
<parameter name="file">
<longdesc lang="en">The file.</longdesc>
<shortdesc lang="en">File</shortdesc>
<content type="string" default="/run/greeter"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s" depth="0"/>
<action name="meta-data" timeout="5s"/>
<action name="validate-all" timeout="20s"/>
</actions>
</resource-agent>
END
  exit $OCF_SUCCESS ;;
start) uname -n >"$file" || exit $OCF_ERR_GENERIC ;;
stop) rm -f "$file" || exit $OCF_ERR_GENERIC ;;
monitor) test -s "$file" || exit $OCF_NOT_RUNNING ;;
validate-all) test -d "${file%/*}/" || exit $OCF_ERR_CONFIGURED ;;
*) exit $OCF_ERR_UNIMPLEMENTED ;;
esac
exit $OCF_SUCCESS
EOF
chmod 755 /usr/lib/ocf/resource.d/course/greeter
