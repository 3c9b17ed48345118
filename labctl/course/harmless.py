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
    """Re-indent and touch files, sync corosync.conf, and erase the fencing and operation histories."""
    # pcs is expensive, and the sync can only affect a check that reads the file.
    sync = any("corosync.conf" in (getattr(check, "run", None) or "") for check in exercise.checks)
    tidy = f"sync={'yes' if sync else ''}\n{TIDY}"
    run_steps(
        env, exercise, [ExerciseStep(on=(ALL,), run=REFORMAT), ExerciseStep(on=(ALL,), run=tidy, timeout=300)]
    )
