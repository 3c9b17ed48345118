import subprocess
import tarfile
from xml.etree import ElementTree as Tree

saved = tarfile.open("/root/cluster.tar.bz2").extractfile("cib.xml").read()
live = subprocess.run(["cibadmin", "--query"], capture_output=True, check=True).stdout
one, other = (
    Tree.canonicalize(Tree.tostring(Tree.fromstring(text).find("configuration")), strip_text=True)
    for text in (saved, live)
)
print("same" if one == other else "different")
