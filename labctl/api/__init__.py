"""The application layer: every use case of labctl, for the command line and any other front end.

The public names are exported by the package `labctl` (docs/reference/api.md). This file imports nothing, so
that a command loads only the modules that it uses.
"""
