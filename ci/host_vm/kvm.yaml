# The lab of the part `kvm`. The host VM has two CPUs, and a third VM for the shared disks would need one.
x-lab:
  vm: {memory: 1GiB, cpus: 1}
  storage: {driver: none}
