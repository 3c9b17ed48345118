"""What all commands share to read a command line: options, help and usage errors."""
