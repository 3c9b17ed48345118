# The exercises that a four-day class does together, by day and in order. All others are optional.
# They run in the default lab of containers, and leave time for lectures (tests/unit/course/test_teaching.py).
day1: [concepts/failover, concepts/majority, concepts/tie, concepts/two-owners, concepts/one-owner,
       day1/snapshot, day1/network, day1/names, day1/time, day1/ssh, day1/firewall, day1/install, day1/cluster,
       day1/add-remove, day2/inspect, day2/first-resource, day2/fence-ipmi]
day2: [day2/iscsi-target, day2/iscsi-initiator, day2/node-states, day2/constraints, day2/scores, day2/properties,
       day2/config, day2/resource-classes, day2/iscsi-grow]
day3: [day2/iscsi-repair, day3/apache, day3/apache-second, day3/tomcat, day3/mariadb, day3/postgresql, day2/acl,
       day2/alert-file]
day4: [day4/health, day4/thresholds, day4/nines, day4/second-link, day4/two-node, day4/last-man, day4/split-brain,
       day4/break-fix]
