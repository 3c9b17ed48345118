"""The name server in a lab's outbound network, which forwards to the host's."""

RESOLVER = "10.0.2.3"  # built into slirp4netns(1); pasta is given the same address
