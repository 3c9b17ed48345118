"""The drivers of the shared iSCSI disks, in user space or with LIO, behind driver.py's interface."""
