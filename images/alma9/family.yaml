# Sources: ../centos/SOURCES.md.
name: alma9
extends: centos
title: AlmaLinux {release}
base: quay.io/almalinuxorg/almalinux:{release}
os_ids: [almalinux]
proven: false
end_of_life: 2032-05-31
