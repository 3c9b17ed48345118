import sys
from xml.etree import ElementTree as Tree

root = Tree.parse(sys.stdin).getroot()
root.find("resources").remove(root.find('resources/primitive[@id="db"]'))
root.find("constraints").remove(root.find('constraints/rsc_location[@rsc="db"]'))
print(Tree.tostring(root, encoding="unicode"))
