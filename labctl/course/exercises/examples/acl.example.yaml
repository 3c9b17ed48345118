title:
  en: A user who may look, but not change
  ko: 볼 수만 있고 바꿀 수는 없는 사용자
intro:
  en: >-
    The user `auditor` gets a role that can read the cluster's configuration and state, the CIB. Roles are stored in the
    cluster, but the user exists only on the node where you create it.
  ko: >-
    `auditor` 사용자에게 클러스터의 설정과 상태, 즉 CIB를 읽을 수 있는 역할을 줍니다. 역할은 클러스터에 저장되지만
    사용자는 만든 노드에만 존재합니다.
nodes: [node2]
start: cluster
steps:
  - on: node2
    run: |
      useradd --create-home --shell /usr/sbin/nologin --groups haclient auditor
      echo auditor:look-only | chpasswd
      id auditor
    shows: haclient
    why:
      en: >-
        Create the user, without a login shell, and set a password. Only members of the group `haclient` can connect to
        Pacemaker.
      ko: 로그인 셸 없이 사용자를 만들고 암호를 정합니다. `haclient` 그룹의 구성원만 Pacemaker에 연결할 수 있습니다.
  - on: node2
    run: |
      pcs acl role create viewer description="May read everything" read xpath /cib
      pcs acl user create auditor viewer
      pcs acl enable
      pcs acl
    shows: ACLs are enabled
    why:
      en: >-
        A role lists permissions: `read`, `write` or `deny`, each for a part of the CIB. `xpath /cib` is all of it. Give
        the role to the user, and enable ACLs.
      ko: >-
        역할은 권한의 목록입니다. CIB의 부분마다 `read`, `write`, `deny` 중 하나를 정하며, `xpath /cib`는 전체를
        뜻합니다. 사용자에게 역할을 주고 ACL을 켭니다.
    look:
      en: Check the first line. While ACLs are disabled, every member of `haclient` may change everything.
      ko: 첫 줄을 확인하세요. ACL이 꺼져 있으면 `haclient`의 구성원은 누구나 모든 것을 바꿀 수 있습니다.
  - on: node2
    run: |
      runuser -u auditor -- /usr/sbin/crm_attribute --name cluster-name --query
      runuser -u auditor -- /usr/sbin/crm_attribute --name maintenance-mode --update true
    fails: true
    shows: Permission denied
    why:
      en: Test both directions. `runuser` runs a command as another user.
      ko: 읽기와 쓰기를 모두 시험합니다. `runuser`는 명령을 다른 사용자로 실행합니다.
    look:
      en: Reading works, and the change is denied.
      ko: 읽기는 되고 변경은 거부됩니다.
failure:
  - on: node2
    run: |
      useradd --create-home intern
      pcs acl user create intern viewer
      runuser -u intern -- /usr/sbin/cibadmin --query
    fails: true
    why:
      en: A second user gets the same role, but cannot even read.
      ko: 두 번째 사용자에게 같은 역할을 주었는데 읽기조차 되지 않습니다.
  - on: node2
    run: id intern
    shows: ^uid
    why:
      en: The connection fails before any role applies, so check the groups.
      ko: 역할이 적용되기 전에 연결부터 실패하므로 그룹을 확인합니다.
    look:
      en: >-
        `haclient` is missing. `usermod --append --groups haclient intern` adds it.
      ko: >-
        `haclient`가 없습니다. `usermod --append --groups haclient intern` 명령으로 추가합니다.
