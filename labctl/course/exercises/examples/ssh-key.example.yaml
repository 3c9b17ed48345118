title:
  en: Log in with a key
  ko: 키로 로그인하기
intro:
  en: >-
    root on node2 will log in to node3 without a password. A key has two halves: the private one stays on node2, and the
    public one is copied to every machine that should accept it.
  ko: >-
    node2의 root가 암호 없이 node3에 로그인하게 합니다. 키는 두 부분으로 되어 있습니다. 개인 키는 node2에 두고, 공개
    키는 로그인할 모든 서버에 복사합니다.
nodes: [node2, node3]
start: nodes
prepare:
  - on: node2
    run: rm -f /root/.ssh/id_* /root/.ssh/known_hosts* /root/.ssh/config
steps:
  - on: node2
    run: |
      ssh-keygen -q -t ecdsa -N '' -f ~/.ssh/id_ecdsa
      ls ~/.ssh/id_*
    shows: id_ecdsa.pub
    why:
      en: >-
        Create a key. `-t` is its type, `-N ''` means no passphrase, and `-f` is its file. ssh finds it by itself if the
        file is named after the type.
      ko: >-
        키를 만듭니다. `-t`는 종류, `-N ''`는 암호 문구 없음, `-f`는 파일입니다. 파일 이름을 키 종류에 맞추면 ssh가
        알아서 찾습니다.
    look:
      en: The file that ends in `.pub` is the public half.
      ko: >-
        `.pub`으로 끝나는 파일이 공개 키입니다.
  - on: node2
    run: sshpass -p {password.root} ssh-copy-id -o StrictHostKeyChecking=accept-new root@node3
    shows: 'added: 1'
    why:
      en: >-
        Copy the public half. A plain `ssh-copy-id root@node3` asks whether to trust the machine, and then for the
        password; here the option and `sshpass` give both answers.
      ko: >-
        공개 키를 복사합니다. `ssh-copy-id root@node3`만 입력하면 서버를 신뢰할지와 암호를 물어봅니다. 여기서는 옵션과
        `sshpass`가 대신 답합니다.
    look:
      en: >-
        `Number of key(s) added: 1`: the key is now in `/root/.ssh/authorized_keys` on node3.
      ko: >-
        `Number of key(s) added: 1`은 키가 node3의 `/root/.ssh/authorized_keys`에 들어갔다는 뜻입니다.
  - on: node2
    run: |
      for name in node3 {node3.hostname}; do
        ssh -o StrictHostKeyChecking=accept-new root@$name hostname
      done
    shows: ^node3
    why:
      en: >-
        Run a command over ssh, once for each name in the list. ssh remembers each name of a machine separately, so the
        full name has to be accepted, too.
      ko: >-
        목록의 이름마다 한 번씩 ssh로 명령을 실행합니다. ssh는 같은 서버라도 이름별로 따로 기억하므로 전체 이름도 한 번
        수락해야 합니다.
    look:
      en: node3 answers both times, and no password is needed.
      ko: 두 번 모두 암호 없이 node3이 응답합니다.
failure:
  - on: node3
    run: chmod 666 ~/.ssh/authorized_keys
    why:
      en: Suppose that the file was copied by hand, and anybody may write to it.
      ko: 이 파일을 손으로 복사하다가 누구나 쓸 수 있게 되었다고 해 봅시다.
  - on: node2
    run: ssh -o BatchMode=yes root@node3 hostname
    fails: true
    shows: Permission denied
    why:
      en: ssh asks for the password again. With `BatchMode` it fails instead, which is a good test of a key.
      ko: ssh가 다시 암호를 묻습니다. `BatchMode`를 쓰면 묻는 대신 실패하므로 키를 시험하기에 좋습니다.
    look:
      en: The client is not told why.
      ko: 클라이언트에는 이유가 표시되지 않습니다.
  - on: node3
    run: journalctl -u {unit.ssh} | grep refused
    shows: bad ownership or modes
    why:
      en: The server logs the reason. `journalctl -u` prints the log of one service.
      ko: 이유는 서버의 로그에 있습니다. `journalctl -u`는 서비스 하나의 로그를 출력합니다.
    look:
      en: >-
        `chmod 600 ~/.ssh/authorized_keys` repairs it.
      ko: >-
        `chmod 600 ~/.ssh/authorized_keys` 명령으로 고칠 수 있습니다.
