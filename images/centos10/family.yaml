# Sources: ../centos/SOURCES.md.
name: centos10
extends: centos
release: "10"
proven: false
end_of_life: 2030-05-31
archive: https://vault.centos.org
cpu_model: Haswell-noTSX # x86-64-v3, which EL10 requires
capabilities: [pacemaker3] # no Resilient Storage
values:
  pcs_web_ui: "no" # a Cockpit application instead
