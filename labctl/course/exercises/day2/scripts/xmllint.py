import os
import sys

from lxml import etree

try:
    etree.parse(sys.stdin.buffer, etree.XMLParser(dtd_validation=True), base_url=os.getcwd() + "/-")
except etree.XMLSyntaxError as error:
    sys.exit(f"{error}")
