"""What labctl requires of the host, and how it finds out: packages, kernel features, KVM and capacity.

A new host requirement or a finding of `doctor` belongs here, as does a quirk of a host's distribution.
"""
