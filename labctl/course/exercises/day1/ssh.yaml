id: day1/ssh
place: 50
title:
  en: An SSH key from node4 to every node
  ko: node4에서 모든 노드로 SSH 키 배포
minutes: 10
path: 30
aim:
  en: >-
    Administrators often work from one machine, here node4. With an SSH key, node4 reaches every node without a
    password, so one line can run a command on all nodes. You can revoke one person's key, whereas a shared password
    must be changed for everybody.
  ko: >-
    관리자는 흔히 한 서버에서 작업하며, 여기서는 node4를 씁니다. SSH 키가 있으면 node4에서 암호 없이 모든 노드에 접속할 수 있어, 모든
    노드에서 실행할 명령을 한 줄로 끝낼 수 있습니다. 키는 한 사람 것만 폐기할 수 있지만, 함께 쓰는 암호는 모두가
    바꿔야 합니다.
worked_example: ssh-key
tasks:
  - en: On node4, create an SSH key without a passphrase for root. The recommended type is `ed25519`.
    ko: node4의 root 사용자에게 암호(passphrase) 없는 SSH 키를 만드세요. 형식은 `ed25519`를 권장합니다.
  - en: >-
      Let root on node4 log in with this key to node1, node2, node3 and node4 itself, by short and by full name. Until
      the key works, use the root password `{password.root}`.
    ko: >-
      node4의 root 사용자가 이 키로 node1, node2, node3과 node4 자신에 로그인할 수 있게 하세요. 짧은 이름과 전체
      이름으로 모두 되어야 합니다. 키를 설정하기 전에는 root 암호 `{password.root}`를 쓰세요.
hints:
  - en: "`ssh-keygen` creates the key, `ssh-copy-id` copies the public key to a node."
    ko: 키는 `ssh-keygen` 명령으로 만들고, 공개 키는 `ssh-copy-id` 명령으로 각 노드에 복사합니다.
    tasks: [1, 2]
  - en: "`ssh-keygen -t ed25519 -N '' -f ~/.ssh/id_ed25519` (the two single quotes mean an empty passphrase)."
    ko: >-
      `ssh-keygen -t ed25519 -N '' -f ~/.ssh/id_ed25519` 명령을 실행하세요. 작은따옴표 두 개는 빈
      암호(passphrase)라는 뜻입니다.
    tasks: [1]
  - en: >-
      `sshpass -p {password.root} ssh-copy-id -o StrictHostKeyChecking=accept-new root@node1` enters the password for
      you and accepts node1's host key on the first connection. Without that option sshpass exits without a message.
      Do the same for the other nodes and for node4 itself.
    ko: >-
      `sshpass -p {password.root} ssh-copy-id -o StrictHostKeyChecking=accept-new
      root@node1` 명령은 암호를 대신 입력하고, 처음 접속할 때 node1의 호스트 키를 받아들입니다. 이 옵션이 없으면 sshpass는
      아무 메시지 없이 끝납니다. 다른 노드와 node4 자신에도 똑같이 하세요.
    tasks: [2]
nodes: [node4, node1, node2, node3]
start: nodes
prepare:
  - on: node4
    run: rm -f /root/.ssh/id_* /root/.ssh/known_hosts* /root/.ssh/config
solution:
  - on: node4
    run: ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
    unless: test -s ~/.ssh/id_ed25519
    why:
      en: >-
        Creates an `ed25519` key without a passphrase. The RSA key of the slides also works, but it is longer and
        slower.
      ko: 암호 없는 `ed25519` 키를 만듭니다. 슬라이드의 RSA도 되지만 더 길고 느립니다.
  - on: node4
    run: |
      for node in node1 node2 node3 node4; do
        sshpass -p {password.root} ssh-copy-id -o StrictHostKeyChecking=accept-new root@$node
        sshpass -p {password.root} ssh-copy-id -o StrictHostKeyChecking=accept-new root@$node.example.com
      done
    why:
      en: Copies the public key to every node, including node4. Both names of each node are added to `known_hosts`.
      ko: 공개 키를 node4를 포함한 모든 노드에 복사합니다. 각 노드의 두 이름이 모두 `known_hosts`에 등록됩니다.
checks:
  - id: key
    type: command
    task: 1
    on: node4
    run: |
      for key in /root/.ssh/* $(ssh -G node1 | sed -n 's|~|/root|; s/^identityfile //p'); do
        ssh-keygen -y -P '' -f "$key" >/dev/null 2>&1 && exit 0
      done
      key=$(grep -ls 'PRIVATE KEY' /root/.ssh/* | head -n 1)
      [ "$key" ] || problem "there is no private key in /root/.ssh" "/root/.ssh에 개인 키가 없습니다"
      error=$(ssh-keygen -y -P '' -f "$key" 2>&1 | tail -n 1 | tr -d '\r')
      problem "with an empty passphrase, ssh-keygen reports: $error" "빈 암호(passphrase)로 키를 읽을 때의 오류: $error"
    point:
      en: root on node4 has a key without a passphrase
      ko: node4의 root 사용자에게 암호(passphrase) 없는 키가 있습니다
    look: "labctl exec node4 -- ls -l /root/.ssh"
  - id: login
    type: login
    task: 2
    source: node4
    user: root
    requires: [key]
    point:
      en: node4 can log in with the key, without a password
      ko: node4에서 암호 없이 키로 로그인됩니다
    look: "labctl exec node4 -- ssh -v -o BatchMode=yes -o StrictHostKeyChecking=accept-new root@{node} true"
  - type: intact
    look: labctl validate
at_start: [key]
also_right:
  - why:
      en: >-
        An ECDSA key in a file with another name, which the SSH configuration refers to; the public key file was
        deleted.
      ko: 다른 이름의 파일에 ECDSA 키를 만들어 SSH 설정에 지정했고, 공개 키 파일은 지웠습니다.
    steps:
      - on: node4
        run: |
          ssh-keygen -q -t ecdsa -N '' -f ~/.ssh/course
          printf 'Host *\n  IdentityFile ~/.ssh/course\n' >~/.ssh/config
          for i in 1 2 3 4; do
            sshpass -p {password.root} ssh -o StrictHostKeyChecking=accept-new root@node$i \
              'mkdir -p -m 700 .ssh; cat >>.ssh/authorized_keys' <~/.ssh/course.pub
          done
          rm ~/.ssh/course.pub
near_miss:
  - why:
      en: The key is in place, but other users can write to `~/.ssh`, so sshd does not accept it.
      ko: 키는 있지만 다른 사용자가 `~/.ssh`에 쓸 수 있어서 sshd가 키를 받아들이지 않습니다.
    after: solution
    steps:
      - {on: node2, run: chmod 0777 /root/.ssh}
    fails: login
    says: key login from node4 to root@node2 fails
debrief:
  remember:
    en: >-
      sshd ignores a key if other users can write to the home directory, `~/.ssh` or `authorized_keys`. Only the log
      of sshd gives the reason.
    ko: >-
      홈 디렉터리, `~/.ssh`, `authorized_keys`에 다른 사용자의 쓰기 권한이 있으면 sshd는 키를 무시합니다. 그 이유는
      sshd의 로그에만 나옵니다.
  question:
    en: Somebody has copied the private key of node4. What do you have to do?
    ko: 누군가 node4의 개인 키를 복사해 갔습니다. 무엇을 해야 할까요?
  answer:
    en: >-
      Remove the key's line from `authorized_keys` on every node, and create a new key. The passwords stay the same,
      and all other keys keep working.
    ko: >-
      모든 노드의 `authorized_keys`에서 그 키의 줄을 지우고 새 키를 만듭니다. 암호는 바꾸지 않아도 되고 다른 키도
      그대로 쓸 수 있습니다.
slide: PACEMAKER, SSH keys (SSH키를 생성 후 배포)
links:
  - https://man.openbsd.org/ssh-keygen
  - https://man.openbsd.org/sshd#AUTHORIZED_KEYS_FILE_FORMAT
