# The family whose packages the bundle is made of. labctl.guest is tested with their versions.
family: debian
