# The lab: four nodes of the course. This is a Compose file with labctl's own keys under x-lab; `labctl schema`
# prints a JSON Schema for editors. Make your changes in an override file.
#
# Other Compose tools can read it and build the node image: `podman-compose build node1` (1.0.6 or later), with
# the build arguments that Containerfile.node names. Start the nodes only with labctl: it creates the cluster, fencing
# and shared disks, and keeps these privileged containers from the host's devices.
name: ha_cluster_lab

x-node: &node
  # labctl ignores these keys, and takes the image of x-lab.family.
  image: localhost/labctl/node
  build:
    context: .
    dockerfile: Containerfile.node
  # systemd is PID 1 in a node, and needs these.
  privileged: true
  stop_signal: SIGRTMIN+3
  tmpfs: [/run, /tmp]

services:
  node1:
    <<: *node
    hostname: node1.example.com
    # pcsd: the first free port of the range is taken, so labs can run side by side.
    ports: ["127.0.0.1:2224-2323:2224"]
    networks:
      default: {ipv4_address: 192.168.122.110, interface_name: eth0}
      internal: {ipv4_address: 192.168.90.110, interface_name: eth1}
      storage: {ipv4_address: 192.168.100.110, interface_name: eth2}
  node2:
    <<: *node
    hostname: node2.example.com
    networks:
      default: {ipv4_address: 192.168.122.120, interface_name: eth0}
      internal: {ipv4_address: 192.168.90.120, interface_name: eth1}
      storage: {ipv4_address: 192.168.100.120, interface_name: eth2}
  node3:
    <<: *node
    hostname: node3.example.com
    networks:
      default: {ipv4_address: 192.168.122.130, interface_name: eth0}
      internal: {ipv4_address: 192.168.90.130, interface_name: eth1}
      storage: {ipv4_address: 192.168.100.130, interface_name: eth2}
  node4:
    <<: *node
    hostname: node4.example.com
    networks:
      default: {ipv4_address: 192.168.122.140, interface_name: eth0}
      internal: {ipv4_address: 192.168.90.140, interface_name: eth1}
      storage: {ipv4_address: 192.168.100.140, interface_name: eth2}
    x-lab:
      aliases: [storage, cli]  # the course's utility node

networks:
  default:  # the way outside
    ipam:
      config: [{subnet: 192.168.122.0/24, gateway: 192.168.122.1}]
  internal:
    internal: true
    ipam:
      config: [{subnet: 192.168.90.0/24}]
  storage:
    internal: true
    ipam:
      config: [{subnet: 192.168.100.0/24}]

x-lab:
  family: auto  # centos if it passes the acceptance test on this host, else debian
  cluster:
    name: ha_cluster_lab
    links: [internal]  # storage may be a second link
    properties: {}  # Pacemaker's cluster properties
    dc_deadtime: 1s  # how long the first election waits for more nodes
  credentials:  # never reachable from outside the host
    root_password: centos
    hacluster_password: centos
  fencing:  # node n's BMC: UDP first_port + n - 1 on the gateway of the network
    enabled: true
    network: default
    user: centos
    password: centos
    first_port: 7751
  vips:
    nfs: 192.168.90.250
    web: 192.168.90.210
    mariadb: 192.168.90.240
    web_exercise: 192.168.90.254
  storage:
    target: iqn.2023-02.com.example:blocks
    network: storage
    address: 192.168.100.100
    disks:
      - {name: sdb, size: 2GiB}
      - {name: sdc, size: 2GiB}
      - {name: sdd, size: 2GiB}
    initiator: iqn.2023-02.com.example:{node}.init
    # chap: {userid: username, password: password}
  time:
    server: node4
  vm:
    memory: 4096MiB
    cpus: 2
  scale:  # --nodes beyond the nodes above: each takes the address so many further on
    address_step: 5
    max: 16
