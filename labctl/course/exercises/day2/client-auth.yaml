id: day2/client-auth
place: 140
title:
  en: pcs for a user other than root
  ko: root가 아닌 사용자로 pcs 쓰기
minutes: 10
aim:
  en: >-
    Much of what pcs does needs root. For any other user, the local pcsd daemon does this work, so it must know
    who is asking. With `pcs client local-auth` the user signs in once and gets a token. After that, pcs works
    without a password. ACLs still decide what the user can change.
  ko: >-
    pcs의 많은 작업에는 root 권한이 필요합니다. 다른 사용자가 pcs를 실행하면 로컬 pcsd 데몬이 작업을 대신하므로,
    누가 요청하는지 알아야 합니다. `pcs client local-auth` 명령으로 한 번 로그인하면 토큰이 저장되고, 그 뒤에는
    암호 없이 pcs를 쓸 수 있습니다. 무엇을 바꿀 수 있는지는 여전히 ACL이 정합니다.
tasks:
  - en: >-
      node4 has a user `rouser` (password `{password.root}`, group `haclient`, no login shell), and an ACL lets it
      read the whole CIB. When `rouser` queries the cluster's status with pcs, a password prompt appears. Make it work without
      one.
    ko: >-
      node4에 사용자 `rouser`(암호 `{password.root}`, `haclient` 그룹, 로그인 셸 없음)가 있고, ACL로 CIB 전체를 읽을
      수 있습니다. 지금은 `rouser`가 pcs로 클러스터 상태를 조회하면 암호를 묻습니다. 암호 없이 되게 하세요.
  - en: Give `rouser` its own token, not a token of `hacluster`.
    ko: "`rouser`가 `hacluster`의 토큰이 아니라 자신의 토큰을 쓰게 하세요."
    builds_on: [1]
  - en: Do not let `rouser` change the configuration, and do not give it a login shell.
    ko: "`rouser`에게 설정을 바꿀 권한이나 로그인 셸은 주지 마세요."
hints:
  - en: >-
      The token is stored in the home directory of the user who runs `pcs client local-auth`. If root runs it,
      `rouser` gets no token.
    ko: >-
      토큰은 `pcs client local-auth` 명령을 실행한 사용자의 홈 디렉터리에 저장됩니다. root로 실행하면 `rouser`에게는
      토큰이 생기지 않습니다.
    tasks: [1, 2]
  - en: "`rouser` has no login shell. As root, start a shell for that user with `su -s /bin/bash - rouser`."
    ko: "`rouser`에게는 로그인 셸이 없습니다. root로 `su -s /bin/bash - rouser` 명령을 실행하면 그 사용자의 셸이 열립니다."
    tasks: [1, 3]
  - en: >-
      As `rouser`, run `/usr/sbin/pcs client local-auth -u rouser`, then `/usr/sbin/pcs status`. The full path is
      needed on Debian, where `/usr/sbin` is not in the `PATH` of normal users.
    ko: >-
      `rouser`로 `/usr/sbin/pcs client local-auth -u rouser` 명령과 `/usr/sbin/pcs status` 명령을 차례로 실행하세요.
      Debian에서는 일반 사용자의 `PATH`에 `/usr/sbin`이 없어서 전체 경로가 필요합니다.
    tasks: [1, 2]
notes:
  - text:
      en: >-
        ACLs protect only the configuration (the CIB). For what pcsd does itself, such as `pcs cluster stop`, pcsd has
        its own permissions, and by default they allow everything to the group `haclient`: `rouser` could stop a node.
        You can change them in the web interface, on the page Permissions.
      ko: >-
        ACL은 설정(CIB)만 보호합니다. `pcs cluster stop` 명령처럼 pcsd가 직접 하는 일에는 pcsd의 권한이 따로 있으며,
        기본값으로 `haclient` 그룹에 모두 허용되어 있습니다. 그래서 `rouser`도 노드를 멈출 수 있습니다. 웹 화면의
        Permissions에서 바꿀 수 있습니다.
nodes: [node4]
start: cluster
prepare:
  - on: node4
    run: |
      useradd --create-home --shell /usr/sbin/nologin --groups haclient rouser
      echo rouser:{password.root} | chpasswd
      cibadmin --modify --scope configuration --allow-create --xml-text '<configuration><acls><acl_target id="rouser"><role id="read-only"/></acl_target><acl_role id="read-only"><acl_permission id="read-only-read" kind="read" xpath="/cib"/></acl_role></acls></configuration>'
      crm_attribute --name enable-acl --update true
    settle: true
solution:
  - on: node4
    run: runuser -u rouser -- /usr/sbin/pcs client local-auth -u rouser -p {password.root}
    why:
      en: >-
        Signs in as `rouser` and stores the token in `rouser`'s home directory. Other users can see a password on the
        command line (`ps`), so leave out `-p` when you type the command: pcs then asks for the password.
      ko: >-
        `rouser`로 로그인해서 `rouser`의 홈 디렉터리에 토큰을 저장합니다. 명령줄에 적은 암호는 다른 사용자가 볼 수
        있습니다(`ps`). 직접 입력할 때는 `-p`를 빼세요. 그러면 pcs가 암호를 묻습니다.
  - on: node4
    run: runuser -u rouser -- /usr/sbin/pcs status
    graded: false
    why:
      en: The local pcsd runs the command as root and shows `rouser` what the ACLs allow.
      ko: 로컬 pcsd가 root 권한으로 명령을 실행하고, ACL이 `rouser`에게 허용하는 내용을 보여 줍니다.
checks:
  - id: status
    type: command
    task: 1
    on: node4
    run: su -s /bin/bash - rouser -c "/usr/sbin/pcs status" </dev/null
    matches: "Cluster name: {cluster.name}.*Online: \\["
    timeout: 60
    found:
      en: run as rouser without a password, `pcs status` does not show the cluster's status
      ko: rouser가 암호 없이 `pcs status` 명령을 실행하면 클러스터 상태가 나오지 않습니다
    quote: '^(Error|Username).*'
    point:
      en: rouser can run `pcs status` without a password
      ko: rouser가 암호 없이 `pcs status` 명령을 실행할 수 있습니다
    look: labctl exec node4 -- su -s /bin/bash - rouser -c "/usr/sbin/pcs status"
  - id: own
    type: command
    task: 2
    on: node4
    script: scripts/client_auth_check_token.py
    point:
      en: rouser has its own token
      ko: rouser에게 자신의 토큰이 있습니다
    look: labctl exec node4 -- cat /var/lib/pcsd/pcs_users.conf
  - id: shell
    type: command
    task: 3
    on: node4
    run: |
      entry=$(getent passwd rouser) || problem "there is no user rouser" "rouser 사용자가 없습니다"
      [[ $entry =~ /(nologin|false)$ ]] ||
        problem "the login shell of rouser is ${entry##*:}" "rouser의 로그인 셸: ${entry##*:}"
    point:
      en: rouser still has no login shell
      ko: rouser에게 여전히 로그인 셸이 없습니다
    look: labctl exec node4 -- getent passwd rouser
  - id: write
    type: again
    task: 3
    on: node4
    run: |
      if su -s /bin/bash - rouser -c "/usr/sbin/pcs property set labctl-proof=1 --force" </dev/null 2>/dev/null; then
        problem "rouser could change the configuration" "rouser가 설정을 바꿀 수 있었습니다"
      fi
      {include:scripts/acl-writable.sh}
      part=$(writable rouser)
      test -z "$part" || problem "rouser could change $part" "rouser가 $part 부분을 바꿀 수 있었습니다"
    undo: crm_attribute --name labctl-proof --delete
    checks: [own]
    requires: [status]
    point:
      en: rouser cannot change the configuration
      ko: rouser는 설정을 바꿀 수 없습니다
    look: labctl exec node4 -- pcs acl
  - type: intact
at_start: [status, own]
also_right:
  - why:
      en: The command is run as rouser without a login, with the home directory set by hand.
      ko: 로그인 없이 그 사용자로 실행하면서 홈 디렉터리를 직접 지정했습니다.
    proofs: true
    steps:
      - on: node4
        run: cd /home/rouser && runuser -u rouser -- env HOME=/home/rouser /usr/sbin/pcs client local-auth -u rouser -p {password.root}
near_miss:
  - why:
      en: rouser was also given the right to change constraints.
      ko: rouser에게 제약 조건을 바꿀 권한도 주었습니다.
    after: solution
    steps:
      - {on: node4, run: pcs acl permission add read-only write xpath //constraints}
    fails: write
    says: rouser could change constraints
  - why:
      en: rouser signs in as hacluster. This works, but rouser can then do everything that hacluster can.
      ko: rouser가 hacluster로 로그인했습니다. 동작은 하지만 rouser가 hacluster의 모든 권한을 갖게 됩니다.
    after: solution
    steps:
      - on: node4
        run: su -s /bin/bash - rouser -c "/usr/sbin/pcs client local-auth -u hacluster -p "{password.hacluster}
    fails: own
    says: belongs to hacluster
  - why:
      en: rouser was given a login shell, because `su - rouser` failed without one.
      ko: "`su - rouser` 명령이 실패해서 rouser에게 로그인 셸을 주었습니다."
    after: solution
    steps:
      - {on: node4, run: usermod --shell /bin/bash rouser}
    fails: shell
    says: the login shell of rouser is /bin/bash
debrief:
  remember:
    en: A token is as good as a password. Anyone who can read the token file has the rights of its user.
    ko: 토큰은 암호와 같습니다. 토큰 파일을 읽을 수 있는 사람은 그 사용자의 권한을 모두 갖습니다.
  question:
    en: pcs would also work for `rouser` with a token of `hacluster`. What would be wrong with that?
    ko: "`hacluster`의 토큰을 써도 `rouser`의 pcs가 동작합니다. 무엇이 문제일까요?"
  answer:
    en: ACLs do not restrict `hacluster`. `rouser` could change everything, and the logs would show `hacluster` as the user.
    ko: "`hacluster`에는 ACL이 적용되지 않습니다. `rouser`가 모든 설정을 바꿀 수 있고, 로그에는 `hacluster`로 남습니다."
slide: CLIENT, pcs client local-auth (클라이언트 인증, CLIENT)
links:
  - https://github.com/ClusterLabs/pcs
  - https://clusterlabs.org/projects/pacemaker/doc/2.1/Pacemaker_Explained/html/acls.html
