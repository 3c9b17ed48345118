# Three new servers: Debian's own image, without any cluster software.
services:
  node1: &server
    x-lab: {base_image: "debian:13"}
  node2: *server
  node3: *server
networks:
  default: {ipam: {config: [{subnet: 10.77.1.0/24}]}}  # site.yaml has an address in it
