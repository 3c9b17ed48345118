"""Lines break between words, and a wrapped command still means the same to the shell."""

from __future__ import annotations

import pytest

from labctl.base.run import run
from labctl.cli.output.wrapping import cell_len, fold, fold_script, shortened
from labctl.course import catalog

LONG = "pcs resource create vip ocf:heartbeat:IPaddr2 ip=10.0.0.1 meta note='a b c' --group web"
TRICKY = f"""cat >f <<'EOF' && {LONG}
{LONG}
EOF
echo 'it begins here
{LONG.replace("'", "")}' "a\\" b"
{LONG}  # it's a comment with many words, none of which may become a command
{LONG} \\
    --force"""


def meaning(scripts, path):
    """The scripts as bash prints them after parsing. With this option it runs nothing."""
    path.write_text("".join(f"f() {{\n{script}\n}}\n" for script in scripts))
    return run(["bash", "--pretty-print", "-O", "extglob", path], timeout=60).stdout


@pytest.mark.parametrize("width", [40, 80])
def test_wrapped_solutions_mean_the_same(width, tmp_path):
    scripts = [TRICKY, *(step.run for exercise in catalog.load().exercises for step in exercise.solution)]
    wrapped = [fold_script(script, width, begun=7) for script in scripts]
    assert wrapped != scripts
    assert meaning(wrapped, tmp_path / "script") == meaning(scripts, tmp_path / "script")


def test_a_command_wider_than_the_line_is_continued():
    rows = fold(f"Run `{LONG}` on node1.", 40, under=2).splitlines()
    assert max(map(cell_len, rows)) < 40
    assert " ".join(" ".join(rows).replace(" \\", "").split()) == f"Run `{LONG}` on node1."
    assert all(row.endswith(" \\") for row in rows[1:-2])


def test_a_command_after_a_colon_stays_whole():
    text = "To restore it: ./lab snapshot restore before --lab second"
    assert fold(text, 50).splitlines() == ["To restore it:", "./lab snapshot restore before --lab second"]


def test_shortening_keeps_whole_words():
    assert shortened(LONG, 30) == "pcs resource create vip …"
    assert (shortened("one\ntwo", 30), shortened("one", 30)) == ("one …", "one")
