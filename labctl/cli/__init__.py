"""The command line: options, help, completion and terminal output.

A command parses its arguments, calls labctl.api and prints the result. Its logic does not belong here.
"""
