"""Valid inputs, and copies of them in which one keyword or node name is misspelt."""

import os
import re
from random import Random
from typing import NamedTuple

SEED = os.environ.get("LABCTL_TEST_SEED") or "1"
# The names that the inputs' author was free to choose. All other words are keywords or nodes.
FREE_WORDS = {"shop", "power", "web", "address", "data", "srv", "dev", "sdb1", "root", "home", "follow"}
WORD = re.compile(r"[A-Za-z][\w-]{2,}")

PCS_SESSION = """\
# pcs cluster setup shop maple birch cedar
# pcs stonith create power fence_apc pcmk_host_map="maple:1;birch:2;cedar:3"
# pcs stonith level add 1 cedar power
# pcs resource create web ocf:heartbeat:apache op monitor interval=10s meta migration-threshold=3
# pcs resource create address ocf:heartbeat:IPaddr2 ip=192.0.2.10
# pcs resource group add data address web
# pcs constraint location data avoids birch
# pcs node standby cedar
"""
CRMSH_LISTING = """\
maple:~ # crm configure show
node 1: maple
node 2: birch
primitive power stonith:external/libvirt params hostlist="maple,birch" pcmk_delay_max=15
primitive data Filesystem params device=/dev/sdb1 directory=/srv fstype=gfs2 op monitor interval=20s
primitive address IPaddr2 params ip=192.0.2.10 op monitor interval=10s
clone web data meta interleave=true
location home address 100: birch
colocation follow inf: address web
property stonith-enabled=false no-quorum-policy=freeze
"""
PCS_CONFIG = """\
Cluster Name: shop
Pacemaker Nodes:
 maple birch
Resources:
 Resource: web (class=ocf provider=heartbeat type=Dummy)
  Meta Attrs: is-managed=false
  Operations: monitor interval=10s (web)
Stonith Devices:
 Resource: power (class=stonith type=fence_apc)
  Attributes: pcmk_host_list=maple pcmk_delay_max=15
Location Constraints:
  Resource: web
    Enabled on: birch (score:100) (id:home)
Cluster Properties:
 have-watchdog: false
 stonith-enabled: true
"""


class Misspelling(NamedTuple):
    text: str
    word: str
    line: int


def misspellings(text):
    """One for each occurrence of a word, in a seeded order. A letter is dropped, doubled or swapped."""
    dice, copies = Random(f"{SEED}{text}"), []  # noqa: S311
    for match in WORD.finditer(text):
        word, at = match[0], dice.randrange(len(match[0]) - 1)
        start, first, second, rest = word[:at], word[at], word[at + 1], word[at + 2 :]
        wrong = start + dice.choice([first, first + first + second, second + first]) + rest
        if word not in FREE_WORDS and wrong != word:
            changed = text[: match.start()] + wrong + text[match.end() :]
            copies.append(Misspelling(changed, wrong, text.count("\n", 0, match.start()) + 1))
    dice.shuffle(copies)
    return copies
