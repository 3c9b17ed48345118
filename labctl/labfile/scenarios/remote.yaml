# The lab's cluster and a Pacemaker Remote node, which runs resources but has no vote.
services:
  remote1:
    x-lab: {role: remote}
