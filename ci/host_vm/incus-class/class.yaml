# The class of the part `incus`: one student, and the smallest lab.
roster: roster.csv
lab: {nodes: 2, family: debian, storage: none}
incus: {remote: local, base: debian-13, cpus: 1, disk_gib: 10}
