"""Apache behind a virtual address, in the group shop of a real lab, and that lab's page in Chromium."""

import contextlib
from types import SimpleNamespace

from labctl.labfile.family import load_family
from tests.rig.page import chromium, new_tab
from tests.rig.web import serving

PREPARE = """
! systemctl --quiet is-enabled "$3" || systemctl disable --now "$3"
echo "<h1>$4</h1>" >"$1/index.html"
printf '<Location /server-status>\\nSetHandler server-status\\nRequire local\\n</Location>\\n' >"$2/s.conf"
"""
CREATE = """
pcs resource create vip ocf:heartbeat:IPaddr2 ip="$1" --disabled
pcs resource create web ocf:heartbeat:apache configfile="$2" statusurl="$3" --disabled
pcs resource group add shop vip web
pcs resource enable vip web
"""
SUSPEND = "kill -STOP $(pidof apache2 httpd)"


@contextlib.contextmanager
def open_shop(lab):
    """first: the node on which it runs."""
    description = lab.description()
    family, vip = load_family(description.family), str(description.vips.web)
    places = family.paths["web_root"], family.paths["web_dropins"], family.units["web"]
    for node in lab.nodes:
        node.run("sh", "-ec", PREPARE, "prepare", *places, node.name)
    options = vip, family.paths["web_conf"], family.values["web_status_url"]
    lab.node("node1").run("sh", "-ec", CREATE, "create", *options)
    first = lab.wait_for_resource("web").node
    with serving(lab.name) as server, chromium() as browser, new_tab(browser) as tab:
        tab.open(server.url)
        yield SimpleNamespace(first=first, vip=vip, dropins=places[1], server=server, tab=tab)
