"""Commands that an administrator may run at any time. No grade may depend on whether they were run."""

from __future__ import annotations

from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import ALL, Exercise, ExerciseStep
from labctl.course.steps import run_steps

# The files are written in place, because /etc/hosts may be a mount point.
REFORMAT = r"""
rewrite() { local text; text=$(sed -E "$1" "$2") && printf '%s\n' "$text" >"$2"; }
for file in /etc/corosync/corosync.conf /etc/booth/*.conf /etc/drbd.d/*.res /etc/lvm/lvm.conf; do
  [ ! -s "$file" ] || rewrite 's/^ +/\t/' "$file"
done
rewrite '/^[^#]/s/ +/\t/g' /etc/hosts
for file in {path.chrony_conf} /root/*; do
  [ ! -f "$file" ] || touch "$file"
done
systemctl daemon-reload
"""
# Once for each cluster, on its DC. The sync may fail: an exercise may end with a node that pcs cannot reach.
TIDY = r"""
cib=$(cibadmin --query --no-children --xpath /cib 2>/dev/null) || exit 0
[[ $cib == *" dc-uuid=\"$(crm_node --cluster-id)\""* ]] || exit 0
[ -z "$sync" ] || pcs cluster sync || true
stonith_admin --cleanup --history '*'
crm_resource --cleanup
crm_resource --refresh
crm_resource --wait --timeout={pace.start}
"""


def run_harmless_commands(env: ExerciseEnv, exercise: Exercise) -> None:
    """Run commands that must not change a grade, so that a test can verify that they do not.

    They re-indent and touch files, sync corosync.conf, and erase the fencing and operation histories.
    """
    # `pcs cluster sync` is slow, and can only affect a check whose command reads corosync.conf.
    check_commands = [getattr(check, "run", None) or "" for check in exercise.checks]
    needs_sync = any("corosync.conf" in command for command in check_commands)
    reformat = ExerciseStep(on=(ALL,), run=REFORMAT)
    tidy = ExerciseStep(on=(ALL,), run=f"sync={'yes' if needs_sync else ''}\n{TIDY}", timeout=300)
    run_steps(env, exercise, [reformat, tidy])
