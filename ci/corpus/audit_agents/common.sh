# shellcheck shell=sh
# Runs in a node, followed by a design's file and one of its functions:
#   prepare       on each member in turn, once: the service's data and settings
#   configure     on node1, once: adds the resources to the file $DESIGN
#   edit_NAME     on a member, before the service starts: a change of its files
#   is_ready      on node1: whether the service is as redundant as designed
#   probe         on the client: uses the service
#   rejoin        on the drill's victim, before its cluster starts
ADDRESS=10.77.2.210

edit() { pcs ${DESIGN:+-f "$DESIGN"} "$@"; } # without $DESIGN, the running cluster
own_address() { hostname --ip-address; }
rejoin() { :; }

# create NAME AGENT [ARGUMENT…]: a primitive with short timeouts.
create() {
    edit resource create "$@"
    edit resource update "$1" op start timeout=20s stop timeout=20s
}

create_address() { create address ocf:heartbeat:IPaddr2 ip=$ADDRESS op monitor interval=4s "$@"; }

# helper [clone]: another resource, for a constraint to refer to.
helper() { edit resource create helper ocf:pacemaker:Dummy "$@"; }

# confine RESOURCE NODE: bans it from all other nodes.
confine() { edit constraint location "$1" rule score=-INFINITY '#uname' ne "$2.example.com"; }
