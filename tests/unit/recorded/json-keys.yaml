# The keys of each command's --json document, as the documentation of the releases lists them.
# "*" stands for any key of a mapping. Add to this file at each release; never remove from it.
.check: &check [id, node, status, message, hint, cluster]
.fault: &fault [id, kind, nodes, between, one_way, networks, daemon, disk, amount, since, seconds_left, trouble]
.event: &event [time, kind, about, node, message]
.stage: &stage [name, seconds]
.report: &report [passed, failed, skipped, checks: *check]
.snapshot: &snapshot
  [name, lab, created, note, size, memory, frozen, quorate, nodes, family, image, until, storage, version, format]
.figure: &figure [median, max, count]
.cluster: &cluster
  - [name, found, configured, quorate, dc, online, offline, fencing, maintenance]
  - resources: [id, agent, role, nodes, managed, failed, disabled, blocked]
    failures: [resource, task, node, reason]
.drill: &drill
  - [*report, lab, drill, seed, interrupted, acknowledged, lost, not_judged, warnings]
  - figures: {notice: *figure, fence: *figure, recover: *figure, gap: *figure, whole: *figure}
    faults:
      - [number, test, where, noticed, fenced, fencing, gap, recovered, whole, lost]
      - [missing, switched_on, stopped, silent, trouble, twice: [resource, nodes, seconds]]
.export: &export
  - [format, student, host, lab, exported, activity, exams]
  - exercises: {"*": [state, started, passed, finished, hints, solved, shown, helped, checks, right, wrong]}
.class-action: &class-action [name, dry_run, students]
.exam: &exam [lab, student, state, sitting, seconds_left, handed_in, title, intro, nodes, tasks, objectives]
.image: &image [image, id, family, size, seconds]

up: [lab, seconds, changed, held, notes, stages: *stage, actions: [do, node, reason], unrepaired: *check]
down: [removed, switched_off, seconds]
ls: {labs: [lab, state, nodes, family, version, ports]}
status:
  - [lab, mode, family, state, cluster: *cluster, clusters: *cluster, problems: *check, events: *event, faults: *fault]
  - nodes: [name, hostname, state, addresses, addresses_set, cluster, role, cluster_name]
    storage:
      - [driver, reason, target: [iqn, portal, answers], sessions: [node, initiator, logged_in]]
      - disks: [name, size, served, wwn, nodes]
power: [lab, node, power]
validate: [*report, not_judged, faults: *fault]
why:
  - [lab, name, kind, runs, reasons: [message, hint], events: *event, faults: *fault]
  - [promoted, causes, incidents, scheduled, cib, other_faults, warnings, not_judged, files, logs, missing, notes, stopped]
  - nodes: [node, runs, score, codes, message]
inventory: {_meta: {hostvars: {"*": [ansible_host, ansible_port, ansible_user, ansible_ssh_private_key_file]}}}
fault list: [lab, active: *fault, kinds: [kind, about, example, lacks]]
fault inject: [lab, fault: *fault]
fault heal: [lab, healed]
drill failover: *drill
drill split-brain: *drill
drill cts: *drill
drill random: *drill
agent test: [*report, not_judged, modes]
build: [image, id, family, base, size, seconds, rebuilt, packages, vm_disk]
doctor: [ready, version, commit, findings: [id, status, message, mend, fix, required]]
snapshot create: [seconds, snapshot: *snapshot]
snapshot list: [lab, snapshots: [*snapshot, age], damaged: [name, problem]]
snapshot restore: [lab, snapshot, seconds, quorate, stages: *stage]
snapshot delete: [lab, deleted]
exercise list: [lab, active, active_lab, student, exercises: [id, title, state, hints, solved, needs, path, minutes]]
exercise lint: [exercises, warnings, shellcheck, mistakes: [file, line, key, code, text]]
check: [*report, lab, exercise, done, not_judged]
progress show: *export
progress export: *export
progress report: [damaged, mixed, students: *export]
audit:
  - [lab, file, against, interrupted, planned, examined, assumptions, scheduler, not_judged, fixed_cib]
  - [services, verdicts, scenarios, findings]
class copy: *class-action
class down: *class-action
class exam: *class-action
class exercise: *class-action
class fault: *class-action
class handout: [family, sheets]
class heal: *class-action
class links: [name, teacher, students]
class report: [name, exercises, students]
class reset: *class-action
class serve: [name, teacher, students, time, gateway, problem]
class status: [name, time, gateway, students, problem]
class timetable: [minutes_per_day, days]
class up: [*class-action, links, exercises, on_this_host]
debrief: [lab, exercise, title, history, solution, lesson]
exam start: *exam
exam status: *exam
exam submit: *exam
exam test: [exam, ok, papers]
exercise predict: [lab, exercise, prediction, answer, measured, events, explanation]
exercise start: [lab, exercise, student, resumed, backup, cleared, skipped]
exercise test: [passed, failed, skipped, seconds, journals, exercises]
finish: [lab, exercise, next]
guide: [page, language, markdown]
hint: [lab, exercise, hints, total, exhausted]
image load: [*image, file]
image ls: [images, tags]
image prune: [removed, freed, dry_run]
image pull: [*image, reference]
image push: [*image, reference]
image save: [*image, file, file_size]
import: [lab_file, cib, nodes, resources, substitutions, warnings]
logs: [lab, logs]
solve: [lab, exercise, executed, steps]
ssh-config: [lab, user, identity_file, options, hosts]
wait idle: [lab, seconds]
wait node: [lab, seconds, node, state]
wait quorum: [lab, seconds]
wait resource: [lab, seconds, resource, state, nodes]
web: [lab, url, port]
