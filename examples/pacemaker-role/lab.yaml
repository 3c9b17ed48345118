# Three new servers: Debian's own image, without any cluster software.
services:
  node1: &server
    x-lab: {base_image: "debian:13"}
  node2: *server
  node3: *server
