title:
  en: A MariaDB server on a shared disk
  ko: 공유 디스크에 올린 MariaDB 서버
intro:
  en: >-
    The database `library` lives on the disk `sdc`, and answers at `{vip.web}`. Its tables and users are on that disk,
    and move with it. The server's configuration is not, so every node needs it.
  ko: >-
    `library` 데이터베이스는 `sdc` 디스크에 있고 `{vip.web}` 주소로 응답합니다. 테이블과 사용자는 그 디스크에 있어 함께
    옮겨 갑니다. 서버 설정은 디스크에 없으므로 모든 노드에 필요합니다.
nodes: [node1, node2, node3, node4]
start: fresh
steps:
  - on: all
    run: |
      systemctl disable --now {unit.mariadb}
      cat >{path.mariadb_dropins}/99-library.cnf <<'END'
      [mysqld]
      bind-address={vip.web}
      END
    why:
      en: >-
        Only the cluster may start the server. Make it listen on the service's address. The files are read in
        alphabetical order, so `99-` overrides the others. The port stays the default, 3306; `ss -ltn` lists what a
        running server listens on.
      ko: >-
        서버는 클러스터만 시작해야 합니다. 서버가 서비스 주소에서 연결을 받게 합니다. 파일은 이름순으로 읽히므로 `99-`로
        시작하는 파일이 다른 파일보다 우선합니다. 포트는 기본값인 3306 그대로입니다. 실행 중인 서버가 연결을 받는 주소는
        `ss -ltn` 명령으로 볼 수 있습니다.
  - on: node2
    run: |
      mkfs.xfs -q {disk.sdc}
      mount {disk.sdc} /mnt
      chown {value.mariadb_user}: /mnt
      mariadb-install-db --user={value.mariadb_user} --datadir=/mnt --skip-test-db >/tmp/install.log
      ls -d /mnt/ibdata1 /mnt/mysql
      umount /mnt
    shows: ibdata1
    why:
      en: >-
        Once, on one node, create the file system, give it to the server's user, and create the system tables. Do this
        before you create the resources, and keep the disk out of `/etc/fstab`.
      ko: >-
        한 노드에서 한 번만 파일 시스템을 만들고, 소유자를 서버의 사용자로 바꾼 뒤, 시스템 테이블을 만듭니다. 이 작업은
        리소스를 만들기 전에 하고, 디스크를 `/etc/fstab`에는 적지 마세요.
    look:
      en: The disk now has a data directory.
      ko: 이제 디스크에 데이터 디렉터리가 있습니다.
  - on: node2
    run: |
      pcs resource create lib_fs ocf:heartbeat:Filesystem device={disk.sdc} \
        directory={path.mariadb_data} fstype=xfs --disabled
      pcs resource create lib_ip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} --disabled
      pcs resource create lib_server systemd:mariadb --disabled
      pcs resource group add library lib_fs lib_ip lib_server
      pcs resource enable lib_fs lib_ip lib_server
    settle: true
    why:
      en: >-
        The server comes last in the group: it needs its data and its address.
      ko: 서버는 데이터와 주소가 필요하므로 그룹의 맨 뒤에 둡니다.
  - on: node2
    run: pcs resource status
    shows: lib_server.*Started
    why:
      en: >-
        Find the node that runs it. If it does not start, `journalctl -u mariadb` on the node of the failed action has
        the reason.
      ko: >-
        서버가 실행 중인 노드를 확인합니다. 시작되지 않으면 실패한 노드에서 `journalctl -u mariadb` 명령으로 이유를 볼
        수 있습니다.
  - on: all
    run: |
      mariadb <<'END'
      CREATE DATABASE library;
      CREATE TABLE library.books (id INT AUTO_INCREMENT PRIMARY KEY, title VARCHAR(200));
      CREATE USER reader@'%' IDENTIFIED BY 'bookworm';
      GRANT ALL ON library.* TO reader@'%';
      CREATE USER clerk@localhost IDENTIFIED BY 'stamp';
      END
    running: lib_server
    why:
      en: >-
        On that node, root needs no password. Create the database, a table and the users. `'%'` means from any machine.
      ko: >-
        그 노드에서는 root가 암호 없이 접속할 수 있습니다. 데이터베이스, 테이블, 사용자를 만듭니다. `'%'`는 어느
        서버에서나 접속할 수 있다는 뜻입니다.
  - on: node4
    run: mariadb -h {vip.web} -ureader -pbookworm -e 'SHOW TABLES' library
    shows: books
    why:
      en: Connect as a client. There is no space after `-p`.
      ko: 클라이언트로 접속합니다. `-p` 뒤에는 공백을 넣지 않습니다.
    look:
      en: >-
        The table is there. A row is committed when its `INSERT INTO books (title) VALUES ('Emma')` returns, and by
        default it is then on the disk. To test that, run `pcs stonith fence NODE` for the server's node, and then
        `SELECT * FROM books`.
      ko: >-
        테이블이 보입니다. `INSERT INTO books (title) VALUES ('Emma')`가 끝나면 그 행은 커밋된 것이고, 기본 설정에서는
        이때 디스크에 기록되어 있습니다. 확인하려면 서버가 있는 노드를 `pcs stonith fence 노드` 명령으로 펜싱한 뒤
        `SELECT * FROM books`를 실행하세요.
failure:
  - on: node4
    run: mariadb -h {vip.web} -uclerk -pstamp -e 'SELECT 1'
    fails: true
    shows: Access denied
    why:
      en: The second user is refused, although the password is right.
      ko: 암호가 맞는데도 두 번째 사용자는 거부됩니다.
    look:
      en: The server has answered, so the cluster and the network are fine.
      ko: 서버가 응답했으므로 클러스터와 네트워크에는 문제가 없습니다.
  - on: all
    run: mariadb -e "SELECT user, host FROM mysql.user WHERE user IN ('reader', 'clerk')"
    running: lib_server
    shows: clerk\s+localhost
    why:
      en: An account is a name together with the machine that it connects from.
      ko: 계정은 사용자 이름과 접속하는 서버의 조합입니다.
    look:
      en: >-
        `clerk` exists only for `localhost`.
      ko: >-
        `clerk`는 `localhost`용으로만 존재합니다.
