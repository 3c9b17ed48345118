"""The nodes' baseboard management controllers: IPMI 2.0 over UDP, which fence_ipmilan talks to."""
