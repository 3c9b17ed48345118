import os
import sys

ABOUT = """<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="greeter" version="1.0"><version>1.0</version>
<longdesc lang="en">A greeting</longdesc><shortdesc lang="en">A greeting</shortdesc>
<parameters><parameter name="file"><longdesc lang="en">File</longdesc><shortdesc lang="en">File</shortdesc>
<content type="string" default="/run/greeter"/></parameter></parameters>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/><action name="meta-data" timeout="5s"/>
<action name="validate-all" timeout="20s"/></actions></resource-agent>"""
action, file = sys.argv[1], os.environ.get("OCF_RESKEY_file", "/run/greeter")
if action == "meta-data":
    print(ABOUT)
elif action == "start":
    open(file, "w").write(os.uname().nodename.partition(".")[0])
elif action == "stop":
    os.path.exists(file) and os.remove(file)
elif action == "monitor":
    sys.exit(0 if os.path.exists(file) else 7)
elif action == "validate-all":
    sys.exit(0 if os.path.isdir(os.path.dirname(file)) else 6)
else:
    sys.exit(3)
