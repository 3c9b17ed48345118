"""targetcli(8) for the target of labctl.guest.target.

The program itself is targetcli-fb from the iSCSI bundle. It works on the classes of rtslib-fb. Here
these change a document instead of the kernel's configfs (docs/adr/0020-targetcli.md).
"""
