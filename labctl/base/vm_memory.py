"""The memory of virtual machines, in MiB."""

MIN_VM_MIB = 768  # a node still runs its cluster with this much memory
APPLIANCE_MEMORY_MIB = 512
