id: day2/acl
place: 130
title:
  en: A user with read-only access
  ko: 읽기 전용 사용자
minutes: 15
path: 280
stage: exam
aim:
  en: >-
    Someone who only monitors a cluster does not need the right to change it. Members of the group `haclient` can
    access Pacemaker's configuration (the CIB). Until access control lists (ACLs) are enabled, each of them can change
    everything.
  ko: >-
    클러스터를 모니터링하기만 하는 사람에게는 변경 권한이 필요 없습니다. `haclient` 그룹의 사용자는 Pacemaker의
    설정(CIB)에 접근할 수 있으며, 접근 제어 목록(ACL)을 켜기 전에는 누구나 모든 것을 바꿀 수 있습니다.
worked_example: acl
tasks:
  - en: On node4, create a user `rouser` without a login shell, in the group `haclient`.
    ko: node4에 로그인 셸이 없는 사용자 `rouser`를 만들고 `haclient` 그룹에 넣으세요.
  - en: Create an ACL role `read-only` that can read the whole CIB, give it to `rouser`, and enable ACLs.
    ko: CIB 전체를 읽을 수 있는 ACL 역할 `read-only`를 만들어 `rouser`에게 주고, ACL을 켜세요.
    builds_on: [1]
  - en: >-
      Practice without instructions: create a second user, `cluster-monitor`, with the password `readworld`. Let it
      read the whole CIB, but change nothing.
    ko: >-
      단계별 안내 없이 연습하세요. 두 번째 사용자 `cluster-monitor`를 암호 `readworld`로 만드세요. CIB 전체를 읽을 수
      있지만 아무것도 바꿀 수 없게 하세요.
    builds_on: [2]
hints:
  - en: >-
      A user must exist twice: in the system (`useradd`) and in the ACLs of the cluster (`pcs acl`). Both use the
      same name.
    ko: 사용자는 시스템(`useradd`)과 클러스터의 ACL(`pcs acl`)에 모두 있어야 하며, 이름이 같아야 합니다.
    checks: [shell, password, practice, read]
  - en: >-
      First create the role: `pcs acl role create read-only read xpath /cib`. Then give it to the user: `pcs acl
      user create rouser read-only`.
    ko: >-
      먼저 `pcs acl role create read-only read xpath /cib` 명령으로 역할을 만들고, `pcs acl user
      create rouser read-only` 명령으로 사용자에게 줍니다.
    checks: [role, read, practice]
  - en: >-
      ACLs take effect only after `pcs acl enable`; until then, every member of `haclient` can change everything. Test
      them as that user: `runuser -u rouser -- cibadmin --query`.
    ko: >-
      ACL은 `pcs acl enable` 명령을 실행해야 적용됩니다. 그 전에는 `haclient` 그룹의 누구나 모든 것을 바꿀 수
      있습니다. `runuser -u rouser -- cibadmin --query` 명령으로 그 사용자가 되어 테스트해 보세요.
    checks: [enabled, write]
nodes: [node4]
start: cluster
solution:
  - on: node4
    run: useradd --create-home --shell /usr/sbin/nologin --groups haclient rouser
    unless: id rouser
    why:
      en: Creates the system user. Members of `haclient` can connect to Pacemaker.
      ko: 시스템 사용자를 만듭니다. `haclient` 그룹에 속해야 Pacemaker에 접근할 수 있습니다.
  - on: node4
    run: |
      pcs acl role create read-only description="Read only access to cluster" read xpath /cib
      pcs acl user create rouser read-only
    unless: cibadmin --query --xpath "//acl_target[@id='rouser']"
    why:
      en: The role must exist first, because creating the user refers to it.
      ko: 사용자를 만들 때 역할을 지정하므로 역할을 먼저 만듭니다.
  - on: node4
    run: pcs acl enable
    why:
      en: From here on, Pacemaker applies the ACLs.
      ko: 이때부터 ACL이 적용됩니다.
  - on: node4
    run: |
      useradd --create-home --shell /usr/sbin/nologin --groups haclient cluster-monitor
      echo cluster-monitor:readworld | chpasswd
    unless: id cluster-monitor
    why:
      en: Creates the second system user, with its password.
      ko: 두 번째 시스템 사용자를 만들고 비밀번호를 설정합니다.
  - on: node4
    run: |
      pcs acl user create cluster-monitor read-only
      pcs acl
    unless: cibadmin --query --xpath "//acl_target[@id='cluster-monitor']"
    why:
      en: The second user gets the same role.
      ko: 두 번째 사용자에게도 같은 역할을 줍니다.
  - on: node4
    run: |
      usermod --shell /usr/sbin/nologin --append --groups haclient rouser
      usermod --append --groups haclient cluster-monitor
      echo cluster-monitor:readworld | chpasswd
    unless: >-
      getent passwd rouser | grep -qE '/(nologin|false)$' &&
      id --groups --name rouser | grep -qw haclient && id --groups --name cluster-monitor | grep -qw haclient &&
      printf 'readworld\0' | /usr/sbin/unix_chkpwd cluster-monitor nonull
    printed: false
    why:
      en: Corrects the shell, the group and the password of users that already existed.
      ko: 이미 있던 사용자의 셸, 그룹, 암호를 바로잡습니다.
checks:
  - id: read
    type: command
    task: 2
    on: node4
    script: scripts/acl-check-read.sh rouser
    point:
      en: rouser can read the whole CIB
      ko: rouser가 CIB 전체를 읽을 수 있습니다
    look: labctl exec node4 -- runuser -u rouser -- cibadmin --query
  - id: practice
    type: command
    task: 3
    on: node4
    script: scripts/acl-check-read.sh cluster-monitor
    point:
      en: cluster-monitor can read the whole CIB
      ko: cluster-monitor가 CIB 전체를 읽을 수 있습니다
    look: labctl exec node4 -- runuser -u cluster-monitor -- cibadmin --query
  - id: shell
    type: command
    task: 1
    on: node4
    run: |
      entry=$(getent passwd rouser) || problem "there is no user rouser" "rouser 사용자가 없습니다"
      [[ $entry =~ /(nologin|false)$ ]] ||
        problem "the login shell of rouser is ${entry##*:}" "rouser의 로그인 셸: ${entry##*:}"
      groups=$(id --groups --name rouser) || exit
      [[ " $groups " = *" haclient "* ]] || problem "the groups of rouser are: $groups" "rouser의 그룹: $groups"
    point:
      en: rouser has no login shell and is in the group haclient
      ko: rouser는 로그인 셸이 없고 haclient 그룹에 속합니다
    look: labctl exec node4 -- sh -c 'getent passwd rouser; id rouser'
  - id: password
    type: password
    task: 3
    on: node4
    user: cluster-monitor
    password: readworld
    point:
      en: cluster-monitor has the password readworld
      ko: cluster-monitor의 암호가 readworld입니다
    look: labctl exec node4 -- passwd -S cluster-monitor
  - id: role
    type: command
    task: 2
    on: node4
    run: |
      {include:scripts/report.sh}
      {include:scripts/acl-check-role.sh}
    point:
      en: rouser has the role read-only
      ko: rouser에게 read-only 역할이 있습니다
    look: labctl exec node4 -- pcs acl
  - id: enabled
    type: command
    task: 2
    on: node4
    run: |
      given=$(crm_attribute --name enable-acl --query --quiet --default false) || exit
      grep -qixE 'true|on|yes|y|1' <<<"$given" ||
        problem "ACLs are disabled (enable-acl=$given)" "ACL이 꺼져 있습니다(enable-acl=$given)"
    point:
      en: ACLs are enabled
      ko: ACL이 켜져 있습니다
    look: labctl exec node4 -- pcs acl
  - id: unwritable
    type: command
    task: 2
    on: node4
    run: |
      {include:scripts/acl-writable.sh}
      part=$(writable rouser)
      test -z "$part" || problem "rouser may change $part" "rouser가 $part 부분을 바꿀 수 있습니다"
    requires: [read, enabled]
    point:
      en: The ACLs let rouser only read
      ko: ACL이 rouser에게 읽기만 허용합니다
    look: labctl exec node4 -- pcs acl
  - id: write
    type: again
    task: 3
    on: node4
    run: |
      {include:scripts/acl-writable.sh}
      for user in rouser cluster-monitor; do
        if runuser -u $user -- crm_attribute --name labctl-proof --update 1 2>/dev/null; then
          problem "$user could change the configuration" "$user 사용자가 설정을 바꿀 수 있었습니다"
        fi
        part=$(writable $user)
        test -z "$part" || problem "$user could change $part" "$user 사용자가 $part 부분을 바꿀 수 있었습니다"
      done
    undo: crm_attribute --name labctl-proof --delete
    checks: [read, practice, role]
    point:
      en: Neither user can change anything
      ko: 두 사용자 모두 아무것도 바꿀 수 없습니다
    look: labctl exec node4 -- pcs acl
  - type: intact
at_start: [read, practice, shell, password, role, enabled]
also_right:
  - why:
      en: One role is given to the whole group haclient, which both users belong to.
      ko: 두 사용자가 속한 haclient 그룹 전체에 역할 하나를 주었습니다.
    proofs: true
    steps:
      - on: node4
        run: |
          useradd --create-home --shell /bin/false --groups haclient rouser
          useradd --create-home --groups haclient cluster-monitor
          echo cluster-monitor:readworld | chpasswd
          pcs acl role create read-only read xpath /cib
          pcs acl group create haclient read-only
          pcs acl enable
near_miss:
  - why:
      en: The roles and users exist, but ACLs are not enabled.
      ko: 역할과 사용자를 만들었지만 ACL을 켜지 않았습니다.
    after: solution
    steps:
      - {on: node4, run: pcs acl disable}
    fails: write
    says: rouser could change the configuration
  - why:
      en: cluster-monitor can read everything, but it can also change constraints.
      ko: cluster-monitor가 모든 것을 읽지만 제약 조건은 바꿀 수 있습니다.
    after: solution
    steps:
      - on: node4
        run: |
          pcs acl enable
          pcs acl role create tinker read xpath /cib write xpath //constraints
          pcs acl user delete cluster-monitor
          pcs acl user create cluster-monitor tinker
    fails: write
    says: cluster-monitor could change constraints
  - why:
      en: The role read-only also has a write permission.
      ko: read-only 역할에 쓰기 권한도 있습니다.
    after: solution
    steps:
      - on: node4
        run: pcs acl permission add read-only write xpath //resources
    fails: unwritable
    says: rouser may change resources
debrief:
  remember:
    en: ACLs take effect only after `pcs acl enable`. They never restrict root and `hacluster`.
    ko: ACL은 `pcs acl enable` 명령을 실행해야 적용되며, root와 `hacluster`에는 적용되지 않습니다.
  question:
    en: A user has a role, but is not in the group `haclient`. What can that user read?
    ko: 역할은 있지만 `haclient` 그룹에 속하지 않은 사용자는 무엇을 읽을 수 있을까요?
  answer:
    en: Nothing. Only members of the group can connect to Pacemaker. The role then decides what they may do.
    ko: 아무것도 읽을 수 없습니다. 그룹에 속해야 Pacemaker에 접근할 수 있고, 역할은 그다음에 무엇을 할 수 있는지 정합니다.
slide: ACL, and the practice after it (ACL, ACL 연습문제)
links:
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/acls.html
  - https://github.com/ClusterLabs/pcs
