title:
  en: A PostgreSQL server on a shared disk
  ko: 공유 디스크에 올린 PostgreSQL 서버
intro:
  en: >-
    The database `library` lives on the disk `sdc`, and answers at `{vip.web}`. `initdb` puts the configuration into the
    data directory, so both move together.
  ko: >-
    `library` 데이터베이스는 `sdc` 디스크에 있고 `{vip.web}` 주소로 응답합니다. `initdb`가 설정을 데이터 디렉터리에
    만들므로 둘은 함께 옮겨 갑니다.
nodes: [node1, node2, node3, node4]
start: fresh
steps:
  - on: all
    run: systemctl disable --now postgresql
    why:
      en: Only the cluster may start the server.
      ko: 서버는 클러스터만 시작해야 합니다.
  - on: node2
    run: |
      mkfs.xfs -q {disk.sdc}
      mount {disk.sdc} /mnt
      chown {value.postgresql_user}: /mnt
      cd /tmp
      runuser -u {value.postgresql_user} -- {path.postgresql_bin}/initdb -D /mnt --locale=C.UTF-8 \
        --auth-local=peer --auth-host=scram-sha-256 | grep Success
    shows: ^Success
    why:
      en: >-
        Once, on one node, create the file system and the data directory. `runuser` runs a command as the server's user,
        who cannot enter `/root`.
      ko: >-
        한 노드에서 한 번만 파일 시스템과 데이터 디렉터리를 만듭니다. `runuser`는 명령을 서버의 사용자로 실행하는데, 이
        사용자는 `/root`에 들어갈 수 없습니다.
    look:
      en: Do not start the server as it suggests; the cluster will.
      ko: 안내대로 서버를 시작하지 마세요. 클러스터가 시작합니다.
  - on: node2
    run: |
      cat >>/mnt/postgresql.conf <<'END'
      listen_addresses = '{vip.web}'
      END
      echo host library reader {subnet.internal} scram-sha-256 >>/mnt/pg_hba.conf
      umount /mnt
    why:
      en: >-
        Make the server listen on the service's address. The line in `pg_hba.conf` admits one user to one database from
        one network, with a password.
      ko: >-
        서버가 서비스 주소에서 연결을 받게 합니다. `pg_hba.conf`의 줄은 한 네트워크에서 한 사용자가 암호로 한
        데이터베이스에 접속하는 것을 허용합니다.
  - on: node2
    run: |
      pcs resource create lib_fs ocf:heartbeat:Filesystem device={disk.sdc} \
        directory={path.postgresql_data} fstype=xfs --disabled
      pcs resource create lib_ip ocf:heartbeat:IPaddr2 ip={vip.web} cidr_netmask={prefix.internal} --disabled
      pcs resource create lib_server ocf:heartbeat:pgsql pgdata={path.postgresql_data} \
        pgctl={path.postgresql_bin}/pg_ctl psql={path.postgresql_bin}/psql --disabled
      pcs resource group add library lib_fs lib_ip lib_server
      pcs resource enable lib_fs lib_ip lib_server
    settle: true
    why:
      en: The agent needs the paths of the data and of two programs.
      ko: 에이전트에는 데이터와 두 프로그램의 경로가 필요합니다.
  - on: all
    run: |
      cd /tmp
      runuser -u {value.postgresql_user} -- psql <<'END'
      CREATE ROLE reader LOGIN PASSWORD 'bookworm';
      CREATE DATABASE library OWNER reader;
      END
    running: lib_server
    shows: CREATE DATABASE
    why:
      en: On the node that runs the server (`pcs resource status`), create the user and the database.
      ko: 서버가 실행 중인 노드(`pcs resource status`)에서 사용자와 데이터베이스를 만듭니다.
  - on: node4
    run: |
      psql postgresql://reader:bookworm@{vip.web}/library -c 'CREATE TABLE books (id SERIAL PRIMARY KEY, title TEXT)'
    shows: CREATE TABLE
    why:
      en: Connect as a client, and create a table. `SERIAL` numbers the rows automatically.
      ko: 클라이언트로 접속해 테이블을 만듭니다. `SERIAL`은 행 번호를 자동으로 매깁니다.
failure:
  - on: node4
    run: psql postgresql://reader:bookworm@{vip.web}/postgres -c 'SELECT 1'
    fails: true
    shows: no pg_hba.conf entry
    why:
      en: The same user is refused for another database.
      ko: 같은 사용자가 다른 데이터베이스에서는 거부됩니다.
    look:
      en: >-
        The server has answered, so the cluster is fine. The message names the host, the user and the database that it
        looked for.
      ko: >-
        서버가 응답했으므로 클러스터에는 문제가 없습니다. 메시지에 서버가 찾아본 호스트, 사용자, 데이터베이스가
        나옵니다.
  - on: all
    run: grep ^host {path.postgresql_data}/pg_hba.conf
    running: lib_server
    shows: library reader
    why:
      en: Read the file in the data directory, and not one under `/etc`.
      ko: >-
        `/etc` 아래가 아니라 데이터 디렉터리에 있는 파일을 읽습니다.
    look:
      en: Only the last line applies to other machines, and only to `library`.
      ko: 다른 서버에 적용되는 것은 마지막 줄뿐이고, 그것도 `library`에만 적용됩니다.
