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
  - [*report, lab, drill, seed, interrupted, acknowledged, lost]
  - figures: {notice: *figure, fence: *figure, recover: *figure, gap: *figure, whole: *figure}
    faults:
      - [number, test, where, noticed, fenced, fencing, gap, recovered, whole, lost]
      - [missing, switched_on, stopped, silent, trouble, twice: [resource, nodes, seconds]]
.export: &export
  - [format, student, host, lab, exported]
  - exercises: {"*": [state, started, passed, finished, hints, solved, shown, helped, checks, right, wrong]}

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
validate: [*report, faults: *fault]
why:
  - [lab, name, kind, runs, reasons: [message, hint], events: *event, faults: *fault]
  - nodes: [node, runs, score, codes, message]
inventory: {_meta: {hostvars: {"*": [ansible_host, ansible_port, ansible_user, ansible_ssh_private_key_file]}}}
fault list: [lab, active: *fault, kinds: [kind, about, example, lacks]]
fault inject: [lab, fault: *fault]
fault heal: [lab, healed]
drill failover: *drill
drill split-brain: *drill
drill cts: *drill
drill random: *drill
agent test: *report
build: [image, id, family, base, size, seconds, rebuilt, packages]
doctor: [ready, findings: [id, status, message, mend, fix, required]]
snapshot create: [seconds, snapshot: *snapshot]
snapshot list: [lab, snapshots: [*snapshot, age], damaged: [name, problem]]
snapshot restore: [lab, snapshot, seconds, quorate, stages: *stage]
snapshot delete: [lab, deleted]
exercise list: [lab, active, exercises: [id, title, state, hints, solved, needs, path, minutes]]
exercise lint: [exercises, mistakes: [file, line, key, code, text]]
check: [*report, lab, exercise, done]
progress show: *export
progress export: *export
progress report: [damaged, mixed, students: *export]
