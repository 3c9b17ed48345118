"""The engines: podman for containers and libvirt for virtual machines, behind base.py's protocols."""
