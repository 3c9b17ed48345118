# Prints the first element of the CIB that the user may write: cibadmin(8), --show-access.
writable() {
  cibadmin --query --user "$1" --show-access=namespace 2>/dev/null |
    sed -n 's/.*<pcmk-access-writable:\([a-z_]*\).*/\1/p' | head -n 1
}
