"""terminal.py LAB PROGRAM: start the lab's web page with that labctl, and type into two of its terminals."""

import sys

from tests.rig.web import serving

lab, program = sys.argv[1:]
with serving(lab, program=[program]) as page:
    with page.terminal("node1") as shell:
        shell.until_state("connected")
        shell.type("echo answer-$((6 * 7))\n")
        shell.expect("answer-42")
    with page.terminal("_labctl") as prompt:
        prompt.expect(f"{lab}> ")
        prompt.type("stat\t\n")  # the completion depends on the build's readline
        prompt.expect("node2")
