# Sources: ../centos/SOURCES.md.
name: rocky9
extends: centos
title: Rocky Linux {release}
base: quay.io/rockylinux/rockylinux:{release}
os_ids: [rocky]
proven: false
end_of_life: 2032-05-31
