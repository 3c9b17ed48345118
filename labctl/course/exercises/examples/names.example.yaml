title:
  en: Host names and the hosts file
  ko: 호스트 이름과 hosts 파일
intro:
  en: >-
    Two machines become `mail.example.org` and `files.example.org`. Each must know its own name, and find the other by
    name in the storage network.
  ko: >-
    두 서버를 `mail.example.org`와 `files.example.org`로 만듭니다. 각 서버는 자기 이름을 알아야 하고, 스토리지
    네트워크에서 상대를 이름으로 찾을 수 있어야 합니다.
nodes: [node1, node2]
start: nodes
steps:
  - on: node1
    run: |
      hostnamectl set-hostname mail.example.org
      hostnamectl --static
    shows: ^mail.example.org$
    why:
      en: Set the name, and read it back. Do the same on each machine, with its own name.
      ko: 이름을 설정하고 다시 읽어 봅니다. 다른 서버에서도 각자의 이름으로 똑같이 하세요.
    look:
      en: >-
        The static name is stored in `/etc/hostname`, so it stays after a reboot. Your prompt shows it after the next
        login.
      ko: 정적 이름은 `/etc/hostname`에 저장되므로 재부팅 후에도 유지됩니다. 프롬프트에는 다음 로그인부터 표시됩니다.
  - on: node1
    run: |
      cat >>/etc/hosts <<'END'
      {node1.storage} mail.example.org mail
      {node2.storage} files.example.org files archive
      END
    why:
      en: >-
        Add a line for each machine: the address, the full name, then any short names. `cat >>FILE <<'END'` appends the
        lines up to `END`; with a single `>` it replaces the file. An editor such as `vi` works as well.
      ko: >-
        서버마다 주소, 전체 이름, 짧은 이름 순서로 한 줄씩 추가합니다. `cat >>파일 <<'END'`는 `END` 앞까지의 줄을 파일
        끝에 덧붙이고, `>`를 하나만 쓰면 파일을 새로 씁니다. `vi` 같은 편집기를 써도 됩니다.
  - on: node1
    run: getent ahostsv4 archive
    shows: files.example.org
    why:
      en: Look up the IPv4 address of a name in the same way as every program does.
      ko: 다른 프로그램과 같은 방법으로 이름의 IPv4 주소를 조회합니다.
    look:
      en: The address appears once for each type of socket. The first line ends with the full name.
      ko: 주소는 소켓 종류마다 한 번씩 나옵니다. 첫 줄의 끝이 전체 이름입니다.
  - on: node1
    run: sshpass -p {password.root} scp -o StrictHostKeyChecking=accept-new /etc/hosts root@files:/etc/hosts
    why:
      en: >-
        Every machine needs the same table, so copy the file. A plain `scp /etc/hosts root@files:/etc/hosts` asks
        whether to trust the machine, and then for the password; here the option and `sshpass` give both answers.
      ko: >-
        모든 서버에 같은 표가 필요하므로 파일을 복사합니다. `scp /etc/hosts root@files:/etc/hosts`만 입력하면 서버를
        신뢰할지와 암호를 물어봅니다. 여기서는 옵션과 `sshpass`가 대신 답합니다.
failure:
  - on: node1
    run: sed -i '1a 127.0.1.1 mail.example.org mail' /etc/hosts
    printed: false
    why:
      en: Add the line that an installer writes.
      ko: 설치 프로그램이 쓰는 줄을 추가합니다.
  - on: node1
    run: getent ahostsv4 mail
    shows: ^127.0.1.1
    why:
      en: On many new machines, the machine's own name gives a surprising answer.
      ko: 새로 설치한 서버에서는 자기 이름을 조회하면 뜻밖의 답이 나오는 경우가 많습니다.
    look:
      en: >-
        An address that begins with 127 never leaves the machine. A cluster that used it could not reach its other
        nodes.
      ko: 127로 시작하는 주소는 서버 밖으로 나가지 않습니다. 클러스터가 이 주소를 쓰면 다른 노드와 통신할 수 없습니다.
  - on: node1
    run: grep -n mail /etc/hosts
    shows: 127.0.1.1
    why:
      en: Find all lines with that name.
      ko: 그 이름이 들어 있는 줄을 모두 찾습니다.
    look:
      en: >-
        The installer has added a line, and it comes first. Delete it with an editor, but keep the lines for
        `localhost`. Then copy the file again.
      ko: >-
        설치 프로그램이 추가한 줄이 앞에 있습니다. 편집기로 그 줄을 지우되, `localhost` 줄은 남겨 두세요. 그런 다음
        파일을 다시 복사하세요.
